package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.atomic.AtomicEffect.Reason;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;

/**
 * Decides this member's calls on one atomic map. The inputs only record what has happened, and {@link #step} acts on it.
 *
 * <p>One exchange is in flight at a time, and serves the rounds of many keys. Entries are written only just before an
 * exchange, so a member never runs ahead of its quorum. Rounds that have begun go before new ones.
 */
public final class AtomicCore {

    /** Outlasts the removal of a failed member, which a call under {@code all()} must wait for. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** What an entry needs beside its key and value, with a few receipts. */
    public static final int OVERHEAD_BYTES = 256;

    private static final int KEYS_PER_EXCHANGE = 1024;
    private static final int BYTES_PER_EXCHANGE = 512 << 10;
    private static final long MIN_EXCHANGE_NANOS = 100_000;

    final long self;
    final LongPredicate isPresent;
    final int maxEntryBytes;
    final RandomGenerator random;

    /** The recent duration of an exchange. */
    long exchangeNanos = Duration.ofMillis(1).toNanos();

    private final RegisterSweeper sweeper;

    /** In the order of their deadlines. */
    private final Set<AtomicCall> calls = new LinkedHashSet<>();

    /** Each proposer is in one of the four collections below, or waits for an evaluation. */
    private final Map<Bytes, Proposer> proposers = new HashMap<>();

    private final Set<Proposer> fresh = new LinkedHashSet<>();
    private final Queue<Proposer> ready = new ArrayDeque<>();
    private final Queue<Proposer> sleeping =
            new PriorityQueue<>((one, other) -> Long.signum(one.wakeAt - other.wakeAt));
    private final List<Proposer> exchanging = new ArrayList<>();

    private List<AtomicEffect> effects = new ArrayList<>();
    private long writtenBytes;
    private long exchangeStart;
    private long lastSerial;

    /**
     * Creates a core without calls.
     *
     * @param isPresent tests whether a {@linkplain #proposerOf proposer} is a member
     */
    public AtomicCore(Origin self, LongPredicate isPresent, int maxEntryBytes, RandomGenerator random, Time now) {
        this.self = proposerOf(self);
        this.isPresent = isPresent;
        this.maxEntryBytes = maxEntryBytes;
        this.random = random;
        this.sweeper = new RegisterSweeper(this, now);
    }

    public static long proposerOf(Origin member) {
        long id = Hashes.mix64(Hashes.mix64(member.id().high()) + member.id().low());
        return Hashes.mix64(id + member.epoch());
    }

    public void submit(AtomicCall call, Time now) {
        if (call.hasEnded) {
            return; // its cancellation has overtaken it
        }
        call.submittedAt = now.nanos();
        calls.add(call);
        Proposer proposer = proposers.get(call.key);
        if (proposer == null) {
            proposer = new Proposer(call.key, this);
            proposers.put(call.key, proposer);
            fresh.add(proposer);
        }
        proposer.calls().add(call);
    }

    public void evaluated(Evaluation evaluation) {
        Proposer proposer = proposers.get(evaluation.key);
        if (proposer != null && proposer.evaluated(evaluation)) {
            ready.add(proposer);
        }
    }

    /** Ends the exchange. If it has failed, so do the calls that were waiting when it began. */
    public void exchanged(boolean isConfirmed, Time now) {
        // One exchange that spans a fault must not lengthen the backoff much.
        exchangeNanos = Math.max(MIN_EXCHANGE_NANOS, Math.min(now.nanos() - exchangeStart, 2 * exchangeNanos));
        if (!isConfirmed) {
            for (Proposer proposer : exchanging) {
                proposer.restart();
                List.copyOf(proposer.calls()).stream()
                        .filter(call -> call.submittedAt - exchangeStart <= 0)
                        .forEach(call -> fail(call, Reason.UNCONFIRMED));
            }
        }
        ready.addAll(exchanging);
        exchanging.clear();
    }

    /** Advances the rounds on the current version of the store, and returns the effects since the last step. */
    public List<AtomicEffect> step(SortedTree<Siblings> store, Time now) {
        while (!calls.isEmpty() && untilTimeout(now) <= 0) {
            fail(calls.iterator().next(), Reason.TIMEOUT);
        }
        while (!sleeping.isEmpty() && sleeping.element().wakeAt - now.nanos() <= 0) {
            ready.add(sleeping.remove());
        }
        sweeper.tick(store, now);
        if (exchanging.isEmpty()) {
            writtenBytes = 0;
            for (int keys = 0; keys < KEYS_PER_EXCHANGE && writtenBytes < BYTES_PER_EXCHANGE && hasWork(); keys++) {
                Proposer proposer = ready.isEmpty() ? fresh.iterator().next() : ready.remove();
                fresh.remove(proposer);
                switch (proposer.advance(new Register(store.get(proposer.key)), now)) {
                    case EXCHANGE -> exchanging.add(proposer);
                    case TIMER -> sleeping.add(proposer);
                    case NOTHING -> proposers.remove(proposer.key);
                    case EVALUATION -> {}
                }
            }
            if (!exchanging.isEmpty()) {
                exchangeStart = now.nanos();
                effects.add(new AtomicEffect.Exchange());
            }
        }
        List<AtomicEffect> taken = effects;
        effects = new ArrayList<>();
        return taken;
    }

    private boolean hasWork() {
        return !ready.isEmpty() || !fresh.isEmpty();
    }

    private long untilTimeout(Time now) {
        return calls.isEmpty() ? Long.MAX_VALUE : calls.iterator().next().submittedAt + TIMEOUT.toNanos() - now.nanos();
    }

    /** Returns the nanoseconds until the next step, unless an input comes first. */
    public long untilStep(Time now) {
        long untilWake = sleeping.isEmpty() ? Long.MAX_VALUE : sleeping.element().wakeAt - now.nanos();
        long until = Math.min(Math.min(untilWake, untilTimeout(now)), sweeper.nextSliceAt - now.nanos());
        return exchanging.isEmpty() && hasWork() ? 0 : Math.max(0, until);
    }

    /** Ends a call without a result, unless it has ended. */
    public void fail(AtomicCall call, Reason reason) {
        if (end(call)) {
            effects.add(new AtomicEffect.Failed(call, reason, call.isProposed));
        }
    }

    void complete(AtomicCall call, AtomicCall.Result result) {
        if (end(call)) {
            effects.add(new AtomicEffect.Completed(call, result));
        }
    }

    private boolean end(AtomicCall call) {
        Proposer proposer = calls.remove(call) ? proposers.get(call.key) : null;
        if (proposer != null && proposer.remove(call)) {
            ready.add(proposer);
        } else if (proposer != null && proposer.calls().isEmpty() && fresh.remove(proposer)) {
            proposers.remove(call.key);
        }
        boolean wasPending = !call.hasEnded;
        call.hasEnded = true;
        return wasPending;
    }

    void emit(AtomicEffect effect) {
        if (effect instanceof AtomicEffect.Write write && write.entry() != null) {
            writtenBytes += write.key().length() + write.entry().length();
        }
        effects.add(effect);
    }

    long nextSerial() {
        return ++lastSerial;
    }
}
