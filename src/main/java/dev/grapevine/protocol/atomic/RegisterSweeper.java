package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.atomic.RegisterEntry.Ballot;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Scans the store in slices, and reads the keys that have expired, were removed, or have an unfinished round. The read
 * settles or purges them. A key is left to its last writer while that is present, so another member's clock expires nothing.
 */
final class RegisterSweeper {

    /** A removed key stays for a whole pass, and so keeps its receipts for the calls that may need them. */
    private static final long PASS_NANOS = AtomicCore.TIMEOUT.toNanos();

    private static final int SLICE = 1024;

    private final AtomicCore core;
    private final List<AtomicCall> reads = new ArrayList<>();
    private @Nullable Bytes next;

    /** A hash of the entries of each key that had no settled value, in the previous pass and in this one. */
    private Map<Bytes, Integer> seenBefore = Map.of();

    private Map<Bytes, Integer> seen = new HashMap<>();

    /** The store's hash at the start of the last pass. While it is unchanged, no key is due before {@link #dueAt}. */
    private long scannedHash;

    private long dueAt;
    long nextSliceAt;

    RegisterSweeper(AtomicCore core, Time now) {
        this.core = core;
        this.nextSliceAt = now.nanos() + PASS_NANOS;
    }

    void tick(SortedTree<Siblings> store, Time now) {
        if (now.nanos() - nextSliceAt < 0) {
            return;
        }
        nextSliceAt = now.nanos() + PASS_NANOS / (store.size() / SLICE + 1);
        reads.removeIf(read -> read.hasEnded);
        if (reads.size() >= SLICE || (next == null && store.sum() == scannedHash && now.wallMillis() < dueAt)) {
            return;
        } else if (next == null) {
            scannedHash = store.sum();
            seenBefore = seen;
            seen = new HashMap<>();
            dueAt = AtomicValue.NEVER;
        }
        Iterator<Map.Entry<Bytes, Siblings>> entries = store.iterator(next);
        for (int count = 0; count < SLICE && entries.hasNext(); count++) {
            Map.Entry<Bytes, Siblings> entry = entries.next();
            visit(entry.getKey(), new Register(entry.getValue()), now);
        }
        next = entries.hasNext() ? entries.next().getKey() : null;
        seenBefore = next == null ? Map.of() : seenBefore;
    }

    private void visit(Bytes key, Register register, Time now) {
        Ballot last = register.highest();
        if (last == null || !register.isReadable()) {
            return;
        }
        AtomicValue value = register.value();
        boolean isLive = register.isSettled() && value.bytes() != null;
        dueAt = Math.min(dueAt, isLive ? value.expiresAt() : Long.MIN_VALUE);
        boolean isDue = value.expiresAt() <= now.wallMillis();
        if (!isLive) {
            Integer hash = register.dots().hashCode();
            seen.put(key, hash);
            isDue = hash.equals(seenBefore.get(key));
        }
        if (isDue && (last.proposer() == core.self || !core.isPresent.test(last.proposer()))) {
            AtomicCall read = new AtomicCall(key, AtomicCall.Operation.READ, false);
            read.purgeable = register.dots();
            reads.add(read);
            core.submit(read, now);
        }
    }
}
