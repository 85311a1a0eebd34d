package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.CommandQueue;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.scheduler.Scheduler;

/**
 * The byte budget for all messages that wait for the subscribers of a node. It evicts from the subscribers that are
 * furthest behind, and passes the demand of each stream to the core. Confined to the event loop unless stated
 * otherwise.
 */
public final class Backlog {

    /**
     * The maximum by which subscribers with backpressure may exceed the budget, because publishers learn of a new one
     * only after a delay.
     */
    private static final long OVERDRAFT_BYTES = 32 << 20;

    /** The longest interval between the ticks that {@link #needsTicks} asks for. */
    private static final long TICK_NANOS = 250_000_000L;

    private static final Logger log = LoggerFactory.getLogger(Backlog.class);

    private final long budget;
    private final CommandQueue commands;
    private final LongSupplier nanos;
    private final GrapevineObserver observer;
    private final DeliveryWarnings warnings;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong messages = new AtomicLong();
    private final AtomicInteger backpressurePatterns = new AtomicInteger();

    /** The streams that hold messages or pause publishers. */
    private final Set<StreamBacklog> active = new LinkedHashSet<>();

    /** The streams among which the budget is divided. */
    private final Set<StreamBacklog> busy = new HashSet<>();

    /** The subscribers' own buffers that hold a burst beyond their capacity. */
    private final Set<BurstBuffer> bursts = new LinkedHashSet<>();

    /** Losses to report once no lock is held, because reporting calls the user's observer. */
    private final Map<DeliverySubscription<?>, Long> evicted = new LinkedHashMap<>();

    // Guarded by this.
    private final Set<StreamBacklog> stale = new LinkedHashSet<>();
    private @Nullable Scheduler eventLoop;
    private int backpressureTopics;

    private @Nullable Origin self;
    private long overdraft;
    private long reportedBytes;
    private long activeNanos;
    private long activeAt;

    public Backlog(long budget, CommandQueue commands, LongSupplier nanos, GrapevineObserver observer) {
        this.budget = budget;
        this.commands = commands;
        this.nanos = nanos;
        this.observer = observer;
        this.warnings = new DeliveryWarnings(nanos);
        this.activeAt = now();
    }

    /** Starts passing demand to the core, once the node is bound. */
    public void open(Origin origin, Scheduler scheduler) {
        self = origin;
        synchronized (this) {
            eventLoop = scheduler;
        }
        updateStale();
        commands.accept(new Input.DemandKnown());
    }

    long now() {
        return nanos.getAsLong();
    }

    /** Returns the time on a clock that skips the pauses of the process, during which no subscriber can run. */
    long activeNanos() {
        long now = now();
        activeNanos += Math.min(now - activeAt, TICK_NANOS);
        activeAt = now;
        return activeNanos;
    }

    /** Ticks a buffer until it has worked off its burst. */
    void watch(BurstBuffer buffer) {
        bursts.add(buffer);
    }

    long budget() {
        return budget;
    }

    long bytes() {
        return bytes.get();
    }

    long messages() {
        return messages.get();
    }

    /** Returns the backlog size below which publishers are never slowed by default. */
    long minShare() {
        return budget / 64;
    }

    public DeliveryWarnings warnings() {
        return warnings;
    }

    boolean isOwn(MessageBatch batch) {
        return batch.origin().equals(self);
    }

    /** Counts a topic with backpressure, or returns false if there are too many. Thread-safe. */
    synchronized boolean addBackpressureTopic(boolean isPattern) {
        if (backpressureTopics == Demand.MAX_TOPICS) {
            return false;
        }
        backpressureTopics++;
        backpressurePatterns.addAndGet(isPattern ? 1 : 0);
        return true;
    }

    synchronized void removeBackpressureTopic(boolean isPattern) {
        backpressureTopics--;
        backpressurePatterns.addAndGet(isPattern ? -1 : 0);
    }

    boolean hasBackpressurePatterns() {
        return backpressurePatterns.get() > 0;
    }

    /** Schedules the recomputation of a stream's demand on the event loop. Thread-safe. */
    synchronized void scheduleUpdate(StreamBacklog stream) {
        if (stale.add(stream) && stale.size() == 1 && eventLoop != null) {
            try {
                eventLoop.schedule(this::updateStale);
            } catch (RejectedExecutionException stopped) {
                log.trace("The node has stopped, so no publisher waits for its demand", stopped);
            }
        }
    }

    private void updateStale() {
        List<StreamBacklog> streams;
        synchronized (this) {
            streams = List.copyOf(stale);
            stale.clear();
        }
        streams.forEach(this::update);
    }

    void update(StreamBacklog stream) {

        active.add(stream);
        busy.add(stream);
        // Two thirds of the budget remain for messages in flight and for subscribers that do not slow publishers.
        if (!stream.update(Math.max(minShare(), budget / 3 / busy.size()), now())) {
            busy.remove(stream);
        }
        Input.DemandChanged change = stream.takeChange();
        if (change != null) {
            commands.accept(change);
        }
    }

    /** Evicts until a batch of this size fits. A batch that is large for the budget is admitted on top of it. */
    void ensureCapacity(StreamBacklog stream, long size) {
        active.add(stream);
        long limit = budget - Math.min(size, budget / 4);
        if (bytes() > limit + overdraft) {
            updateAll();
            // Frees a little more, so that the scan is amortised over many batches.
            evictDownTo(limit + overdraft - budget / 32);
            evicted.forEach((subscriber, count) -> subscriber.missed(count, DeliveryWarnings.Cause.BACKLOG));
            evicted.clear();
        }
    }

    private void updateAll() {
        long protectedBytes = 0;
        for (StreamBacklog stream : List.copyOf(active)) {
            update(stream);
            protectedBytes += stream.protectedBytes();
        }
        overdraft = Math.max(0, Math.min(OVERDRAFT_BYTES, protectedBytes - budget / 2));
    }

    private record Candidate(BacklogLog log, double lag) {}

    private void evictDownTo(long target) {
        long now = now();
        Queue<Candidate> candidates =
                new PriorityQueue<>(Comparator.comparingDouble(Candidate::lag).reversed());
        active.forEach(stream -> stream.logs().forEach(each -> nominate(each, candidates, now)));
        while (bytes() > target && !candidates.isEmpty()) {
            BacklogLog victim = candidates.remove().log();
            synchronized (victim.stream()) {
                victim.evict(bytes() - target, now);
            }
            nominate(victim, candidates, now);
        }
    }

    private static void nominate(BacklogLog log, Queue<Candidate> candidates, long now) {
        synchronized (log.stream()) {
            if (log.bytes() > 0) {
                candidates.add(new Candidate(log, log.lag(now)));
            }
        }
    }

    void evicted(DeliverySubscription<?> subscriber, long count) {
        evicted.merge(subscriber, count, Long::sum);
    }

    /** Returns whether publishers or bursts may be waiting for a timeout that only a tick detects. */
    public boolean needsTicks() {
        return !busy.isEmpty() || !bursts.isEmpty();
    }

    public void tick() {
        updateAll();
        active.removeIf(StreamBacklog::settle);
        busy.retainAll(active);
        bursts.removeIf(buffer -> !buffer.tick(activeNanos()));
        warnings.tick();
        if (bytes() != reportedBytes) {
            reportedBytes = bytes();
            observer.backlogChanged(messages(), reportedBytes);
        }
    }

    /** Flushes the warnings and reports an empty backlog, because a stopped node does not tick. */
    public void close() {
        warnings.flush();
        if (reportedBytes != 0) {
            reportedBytes = 0;
            observer.backlogChanged(0, 0);
        }
    }

    Charge charge(MessageBatch batch) {
        return new Charge(batch.payloads());
    }

    /**
     * The cost of a batch, whose payloads count once however many logs of a stream hold them. Guarded by that stream's
     * lock.
     */
    final class Charge {
        private final List<Bytes> payloads;
        private final long size;
        private int holders;

        private Charge(List<Bytes> payloads) {
            this.payloads = payloads;
            this.size = Demand.cost(payloads);
        }

        @SuppressWarnings("ReferenceEquality") // equal payloads in another list take memory of their own
        boolean isFor(MessageBatch batch) {
            return batch.payloads() == payloads;
        }

        long bytes() {
            return size;
        }

        void retain() {
            add(1, holders++ == 0);
        }

        void release() {
            add(-1, --holders == 0);
        }

        private void add(long sign, boolean withPayloads) {
            bytes.addAndGet(sign * (withPayloads ? size : Demand.BATCH_OVERHEAD));
            if (withPayloads) {
                messages.addAndGet(sign * payloads.size());
            }
        }
    }
}
