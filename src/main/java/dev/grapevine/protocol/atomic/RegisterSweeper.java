package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.atomic.RegisterEntry.Ballot;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Scans the store in slices, and reads the keys that have expired, were removed, or have an unfinished round. The read
 * settles or purges them. A key is left to its last writer while that is present, so another member's clock expires nothing.
 */
final class RegisterSweeper {

    private static final long PASS_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int SLICE = 1024;

    private final AtomicCore core;
    private final List<AtomicCall> reads = new ArrayList<>();
    private @Nullable Bytes next;

    /** The version at the start of the last pass. While it is current, a pass finds nothing before {@link #dueAt}. */
    private SortedTree<Siblings> scanned = SortedTree.empty();

    private long dueAt;
    long nextSliceAt;

    RegisterSweeper(AtomicCore core, Time now) {
        this.core = core;
        this.nextSliceAt = now.nanos() + PASS_NANOS;
    }

    @SuppressWarnings("ReferenceEquality") // versions are immutable
    void tick(SortedTree<Siblings> store, Time now) {
        if (now.nanos() - nextSliceAt < 0) {
            return;
        }
        nextSliceAt = now.nanos() + PASS_NANOS / (store.size() / SLICE + 1);
        reads.removeIf(read -> read.hasEnded);
        if (reads.size() >= SLICE || (next == null && store == scanned && now.wallMillis() < dueAt)) {
            return;
        } else if (next == null) {
            scanned = store;
            dueAt = AtomicValue.NEVER;
        }
        Iterator<Map.Entry<Bytes, Siblings>> entries = store.iterator(next);
        for (int count = 0; count < SLICE && entries.hasNext(); count++) {
            Map.Entry<Bytes, Siblings> entry = entries.next();
            visit(entry.getKey(), new Register(entry.getValue()), now);
        }
        next = entries.hasNext() ? entries.next().getKey() : null;
    }

    private void visit(Bytes key, Register register, Time now) {
        Ballot last = register.highest();
        if (last == null || !register.isReadable()) {
            return;
        }
        AtomicValue value = register.value();
        boolean isLive = register.isSettled() && value.bytes() != null;
        dueAt = Math.min(dueAt, isLive ? value.expiresAt() : Long.MIN_VALUE);
        boolean isDue = isLive ? value.expiresAt() <= now.wallMillis() : register.isPastRetention(now.wallMillis());
        if (isDue && (last.proposer() == core.self || !core.isPresent.test(last.proposer()))) {
            AtomicCall read = new AtomicCall(key, AtomicCall.Operation.READ, false);
            reads.add(read);
            core.submit(read, now);
        }
    }
}
