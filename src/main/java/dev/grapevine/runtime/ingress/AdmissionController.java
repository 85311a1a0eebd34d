package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Invariants;
import dev.grapevine.protocol.frame.StreamIndex;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.topic.Priority;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Passes waiting messages to the core as the outboxes have capacity: critical ones first, then in arrival order.
 * Critical messages have their own outboxes and wait for no others. Large messages also wait until the peers have
 * fetched enough of the earlier ones.
 *
 * <p>A flow that runs out of credit is <em>throttled</em>: it moves to a queue of its own, which takes turns only while
 * it has credit, so it delays no other topic. So does a burst that waits for its only receiver, and a flow whose next
 * message is large and must wait.
 *
 * <p>Nothing is admitted from within a step of the core. Such messages would be queued until the step ends, invisible
 * to the outboxes, and there would seem to be capacity for all of them.
 *
 * <p>Created on the event loop and confined to it, except for methods marked thread-safe.
 */
public final class AdmissionController {

    /** The bytes that all {@code publishAll} calls may buffer together. Beyond it, each buffers one payload. */
    static final long MAX_BUFFERED_BYTES = 64 << 20;

    /**
     * The batches admitted before the event loop returns to its sockets and timers. Otherwise a fast source would
     * monopolize it where capacity never runs out, as on a node without peers.
     */
    static final int BATCHES_PER_TURN = 8;

    /** The size at which {@link #openStreams} is cleared. */
    private static final int MAX_OPEN_STREAMS = 8192;

    /** Reports the node's capacity for outgoing messages. */
    @FunctionalInterface
    public interface Room {
        /**
         * Returns whether there is capacity for a message.
         *
         * @param priority the message's priority
         * @param isLarge whether the message is large
         */
        boolean isThere(Priority priority, boolean isLarge);

        /** Returns whether the outboxes of normal messages are nearly empty, so that they can take a burst. */
        default boolean isForBurst() {
            return true;
        }

        /** See {@link dev.grapevine.protocol.step.PublishCapacity#awaitsOnlyReceiver}. */
        default boolean awaitsOnlyReceiver(PublishFlow flow) {
            return false;
        }

        /** Returns whether this stream exists or can be created within {@code maxStreams}. */
        default boolean isForStream(String stream) {
            return true;
        }

        /** See {@link dev.grapevine.protocol.step.PublishCapacity#credit}. */
        default long credit(PublishFlow flow) {
            return Long.MAX_VALUE;
        }

        /** See {@link dev.grapevine.protocol.step.PublishCapacity#exhaustedPattern}. */
        default @Nullable String exhaustedPattern(PublishFlow flow) {
            return null;
        }
    }

    /** A waiter that supplies one batch each time it is admitted: a {@code publishAll} call. */
    abstract static class Source extends Waiter {

        Source(Priority priority) {
            super(priority);
        }

        /** Removes the next batch within this credit, in bytes. It is empty if the call has ended. */
        abstract List<Bytes> takeBatch(long credit);

        /** Continues after the batch was published, or fails with the refusal if that is not null. */
        abstract void onBatchDone(@Nullable String refusal);

        abstract void fail(Throwable error);
    }

    private final Room room;
    private final Scheduler eventLoop;
    private final Thread thread = Thread.currentThread();
    private final WriteBackpressure writes;

    /** The queues of all flows that are not throttled. */
    private final List<WaitQueue> shared = new ArrayList<>();

    /** The queues of throttled flows, each until it is empty. */
    private final Map<PublishFlow, WaitQueue> throttled = new ConcurrentHashMap<>();

    /** The queues that take turns: the shared ones, and the throttled ones that are not parked. */
    private final List<WaitQueue> active = new ArrayList<>();

    /** The throttled queues that have no credit now, by stream. */
    private final StreamIndex<List<WaitQueue>> parked = new StreamIndex<>();

    /** The throttled queues that are parked behind a pattern instead. */
    private final PatternWaitlist<WaitQueue> waitlist = new PatternWaitlist<>();

    private final Set<Source> sources = new LinkedHashSet<>();

    /** The streams that this node published to recently, and that had credit left; true if it was ample. */
    private final Map<String, Boolean> openStreams = new ConcurrentHashMap<>();

    private @Nullable CommandQueue commands;
    private @Nullable PublishCompleter completer;
    private volatile boolean criticalBlocked;
    private volatile boolean normalBlocked;
    private volatile boolean hasRoomForBurst;
    private volatile long bufferedBytes;
    private volatile long throttledBytes;
    private long tickets;

    /** False if nothing has waited since {@link #hasWaiters} found no waiter, which saves each step a visit to the queues. */
    private boolean mayHaveWaiters;

    private boolean admitting;
    private boolean scheduled;
    private boolean ended;
    private boolean closed;

    /**
     * Creates a controller for {@link Ingress#open}.
     *
     * @param room reports the capacity
     * @param eventLoop the node's event loop
     */
    public AdmissionController(Room room, Scheduler eventLoop) {
        this.room = room;
        this.eventLoop = eventLoop;
        this.writes = new WriteBackpressure(() -> room.isThere(Priority.NORMAL, false), eventLoop);
        for (Priority priority : List.of(Priority.CRITICAL, Priority.NORMAL)) {
            shared.add(new WaitQueue(true, priority, false, null));
            shared.add(new WaitQueue(true, priority, true, null));
            shared.add(new WaitQueue(false, priority, false, null));
        }
        active.addAll(shared);
    }

    /** Sets where admitted messages and their calls go. Must precede the first waiter. */
    void connect(CommandQueue commands, PublishCompleter completer) {
        this.commands = commands;
        this.completer = completer;
    }

    /** Returns the event loop. Thread-safe. */
    Scheduler eventLoop() {
        return eventLoop;
    }

    /** Returns whether the current thread is the event loop. Thread-safe. */
    boolean isOnEventLoop() {
        return Thread.currentThread() == thread;
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns whether calls of this flow wait in a queue of their own. Thread-safe. */
    boolean isThrottled(PublishFlow flow) {
        return !throttled.isEmpty() && throttled.containsKey(flow);
    }

    /**
     * Returns whether a small message need not wait: its stream is open, and at the last check, which follows every
     * publication, there was capacity and no waiter. Thread-safe.
     */
    boolean isClear(String stream, Priority priority) {
        return !(priority == Priority.CRITICAL ? criticalBlocked : normalBlocked) && openStreams.containsKey(stream);
    }

    /** Returns whether, at the last check, the outboxes and the stream's credit could take a burst. Thread-safe. */
    boolean allowsBurst(String stream, Priority priority) {
        return priority == Priority.NORMAL && hasRoomForBurst && openStreams.getOrDefault(stream, false);
    }

    /** Returns whether a source may buffer just one payload. Throttled ones never limit the others. Thread-safe. */
    boolean isOverBudget(boolean wasThrottled) {
        return bufferedBytes + (wasThrottled ? throttledBytes : 0) > MAX_BUFFERED_BYTES;
    }

    /** Records a change in the bytes that a source buffers. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // written on the event loop only
    void addBufferedBytes(long delta, boolean wasThrottled) {
        if (wasThrottled) {
            throttledBytes += delta;
        } else {
            bufferedBytes += delta;
        }
    }

    /** Registers a source, so that it fails when the node stops even if it has nothing to publish then. */
    void register(Source source) {
        if (closed) {
            source.fail(StoppedErrors.create());
        } else {
            sources.add(source);
        }
    }

    void unregister(Source source) {
        sources.remove(source);
    }

    /** Admits a source's next batch now, or once there is capacity. */
    void await(Source source) {
        if (!closed) {
            add(source);
            if (!admitting) { // otherwise the running loop reaches it after the others
                admitArrivals();
            }
        }
    }

    /** Queues a waiter. {@link #admitArrivals} must follow. */
    void add(Waiter waiter) {
        mayHaveWaiters = true;
        waiter.ticket = ++tickets;
        waiter.queuedAt = eventLoop.now(TimeUnit.NANOSECONDS);
        boolean isLarge = waiter instanceof Source && waiter.isLarge(); // single calls share a queue, to stay in order
        for (WaitQueue queue : shared) {
            if (queue.isBulk == (waiter instanceof Source)
                    && queue.priority == waiter.priority
                    && queue.isLarge == isLarge) {
                queue.waiters.add(waiter);
                return;
            }
        }
    }

    public boolean hasWaiters() {
        assert Invariants.UNCHECKED || mayHaveWaiters || !findsWaiter();
        mayHaveWaiters = mayHaveWaiters && findsWaiter();
        return mayHaveWaiters;
    }

    private boolean findsWaiter() {
        boolean any = !throttled.isEmpty();
        for (int i = 0; i < shared.size() && !any; i++) {
            any = !shared.get(i).isEmpty();
        }
        return any;
    }

    /** Returns the nanoseconds for which the oldest single call has waited for the links. */
    public long longestWait() {
        long now = eventLoop.now(TimeUnit.NANOSECONDS);
        return active.stream()
                .filter(queue -> !queue.isBulk && !queue.wasParked && !queue.isEmpty())
                .mapToLong(queue -> now - queue.first().queuedAt)
                .max()
                .orElse(0);
    }

    /** Removes a waiter that has ended from its queue, if it is in one. */
    void remove(Waiter waiter) {
        shared.forEach(queue -> queue.waiters.remove(waiter));
        WaitQueue own = throttled.get(waiter.flow());
        if (own != null) {
            own.waiters.remove(waiter);
            dropIfEmpty(own);
            resume(); // smaller messages may have waited behind it
        }
    }

    /** Admits the waiters for which there is capacity, unless that is already scheduled. */
    void admitArrivals() {
        if (!scheduled) {
            admit();
        }
        checkBlocked(Priority.CRITICAL);
        checkBlocked(Priority.NORMAL);
    }

    /** Returns {@link WriteBackpressure#await} for a write. Subscribe on the event loop, once the write is applied. */
    Mono<Void> afterWrite(int size) {
        return Mono.defer(() -> {
            checkBlocked(Priority.NORMAL); // writes fill the same outboxes as normal messages
            return writes.await(size);
        });
    }

    /** See {@link WriteBackpressure#pause}. */
    void pauseWrites() {
        writes.pause();
    }

    /** Reactivates the parked flows of a stream or pattern. They try again after the current step. */
    public void creditAvailable(String stream) {
        if (StreamName.isPattern(stream)) {
            waitlist.creditAvailable(stream);
            parked.matching(stream).forEach(this::creditAvailable);
        }
        List<WaitQueue> queues = parked.remove(stream);
        if (queues != null) {
            active.addAll(queues);
        }
    }

    /** Signals that capacity may have become available. Waiting calls proceed after the current step. */
    public void resume() {
        writes.resume();
        if (admitting || scheduled) {
            return; // a check follows anyway
        }
        if (next() != null) {
            scheduled = true;
            eventLoop.schedule(this::admitScheduled);
        } else {
            recheckBlocked();
        }
    }

    private void admitScheduled() {
        scheduled = false;
        admit();
        recheckBlocked();
    }

    private void admit() {
        admitting = true;
        try {
            WaitQueue queue = next();
            for (int batches = 0; queue != null && batches < BATCHES_PER_TURN; batches++) {
                serve(queue);
                queue = next();
            }
            if (queue != null) {
                scheduled = true;
                eventLoop.schedule(this::admitScheduled, 1, TimeUnit.NANOSECONDS); // a timer runs after socket I/O
            }
        } finally {
            admitting = false;
        }
    }

    /** Returns the next queue with a waiter and capacity. In arrival order, neither small nor large messages starve. */
    private @Nullable WaitQueue next() {
        return hasWaiters() ? earliest(waitlist.heads(), earliest(active, null)) : null;
    }

    private @Nullable WaitQueue earliest(List<WaitQueue> queues, @Nullable WaitQueue soFar) {
        WaitQueue first = soFar;
        for (WaitQueue queue : queues) {
            if (!queue.isEmpty()
                    && (first == null || queue.isBefore(first))
                    && room.isThere(queue.priority, queue.owner == null && queue.isLarge)
                    && (queue.owner == null || !isHeld(queue.first(), queue.owner))) {
                first = queue;
            }
        }
        return first;
    }

    /** Returns whether a waiter must wait for something other than credit that must not delay other flows. */
    private boolean isHeld(Waiter waiter, PublishFlow flow) {
        if ((waiter.isLarge() && !room.isThere(waiter.priority, true)) || room.awaitsOnlyReceiver(flow)) {
            return true;
        } else if (!flow.bulk() || throttled.isEmpty()) {
            return false;
        }
        // A source must not overtake the earlier single calls of its stream.
        WaitQueue calls = throttled.get(
                new PublishFlow(flow.stream(), false, waiter.flow().feedback()));
        return calls != null && !calls.isEmpty() && calls.first().ticket < waiter.ticket;
    }

    private void serve(WaitQueue queue) {
        if (queue.owner != null && waitlist.remove(queue)) {
            active.add(queue);
        }
        PublishFlow flow = queue.first().flow();
        long credit = room.credit(flow);
        if (queue.owner == null && (credit <= 0 || isThrottled(flow) || isHeld(queue.first(), flow))) {
            throttle(queue, flow);
        } else if (credit <= 0) {
            parkAllWithoutCredit();
        } else {
            publishBatch(queue, flow.stream(), credit);
            dropIfEmpty(queue);
        }
    }

    /** Takes one pass, because the credit of a pattern runs out for any number of flows at once. */
    private void parkAllWithoutCredit() {
        List<WaitQueue> all = List.copyOf(active);
        active.clear();
        for (WaitQueue queue : all) {
            if (queue.owner != null
                    && !queue.isEmpty()
                    && room.credit(queue.first().flow()) <= 0) {
                park(queue);
            } else {
                active.add(queue);
            }
        }
    }

    private void park(WaitQueue queue) {
        queue.wasParked = true;
        Waiter first = queue.first();
        PublishFlow flow = first.flow();
        String pattern = room.exhaustedPattern(flow);
        if (pattern != null) {
            waitlist.add(queue, new PatternWaitlist.Line(pattern, flow.bulk(), first.isLarge()), first.ticket);
        } else {
            parked.computeIfAbsent(flow.stream(), ArrayList::new).add(queue);
        }
    }

    private void publishBatch(WaitQueue queue, String stream, long credit) {
        if (queue.first() instanceof Source source) {
            queue.waiters.remove(source);
            List<Bytes> payloads = source.takeBatch(credit);
            if (!payloads.isEmpty()) {
                source.onBatchDone(publish(stream, payloads));
            }
            return;
        }
        List<PublishCall> calls = PublishCall.takeBatch(queue.waiters, credit);
        if (!calls.isEmpty()) {
            Objects.requireNonNull(completer).add(calls, publish(calls));
            afterFlush(this::completeCalls);
        }
    }

    private void completeCalls() {
        if (!closed) { // otherwise close() has completed them
            Objects.requireNonNull(completer).flush();
        }
    }

    /** Runs a completion after the current step's frames are flushed. Waking callers first would delay every peer. */
    void afterFlush(Runnable completion) {
        try {
            eventLoop.schedule(completion);
        } catch (RejectedExecutionException e) {
            completion.run(); // the node is stopping, but the messages were published
        }
    }

    /** Passes a non-empty batch of one stream to the core. Returns the reason if it was refused, otherwise null. */
    @Nullable String publish(List<PublishCall> batch) {
        Bytes[] payloads = new Bytes[batch.size()];
        Arrays.setAll(payloads, i -> batch.get(i).payload);
        return publish(batch.get(0).flow().stream(), List.of(payloads));
    }

    private @Nullable String publish(String stream, List<Bytes> payloads) {
        if (!room.isForStream(stream)) {
            return "Cannot publish to '" + StreamName.topic(stream)
                    + "': this node already publishes to the maximum number of topics. Raise maxStreams";
        }
        if (ended || !Objects.requireNonNull(commands).accept(new Input.Publish(stream, payloads))) {
            return StoppedErrors.MESSAGE;
        }
        long credit = room.credit(new PublishFlow(stream, false, false));
        if (credit > 0) {
            markOpen(stream, credit >= PublishQueue.AMPLE_CREDIT);
        } else {
            openStreams.remove(stream);
        }
        return null;
    }

    void markOpen(String stream, boolean hasAmpleCredit) {
        if (openStreams.size() >= MAX_OPEN_STREAMS && !openStreams.containsKey(stream)) {
            openStreams.clear();
        }
        openStreams.put(stream, hasAmpleCredit);
    }

    /** Records for {@link #isClear} whether the next small message would have to wait. */
    void checkBlocked(Priority priority) {
        boolean blocked = !room.isThere(priority, false);
        for (int i = 0; mayHaveWaiters && i < shared.size(); i++) {
            WaitQueue queue = shared.get(i);
            blocked |= queue.priority == priority && !queue.isLarge && !queue.isEmpty();
        }
        if (priority == Priority.CRITICAL) {
            criticalBlocked = blocked;
        } else {
            normalBlocked = blocked;
            hasRoomForBurst = room.isForBurst();
        }
    }

    private void recheckBlocked() {
        if (criticalBlocked) {
            checkBlocked(Priority.CRITICAL);
        }
        if (normalBlocked) {
            checkBlocked(Priority.NORMAL);
        }
    }

    /** Gives a flow its own queue, and moves all throttled or held calls at the front of a shared queue to theirs. */
    private void throttle(WaitQueue queue, PublishFlow flow) {
        // Large sources move one per turn, or they would overtake earlier small ones.
        do {
            Waiter first = queue.first();
            PublishFlow next = first.flow();
            WaitQueue own = throttled.get(next);
            if (own == null) {
                if (!next.equals(flow) && !isHeld(first, next)) {
                    return;
                }
                own = new WaitQueue(queue.isBulk, queue.priority, queue.isLarge, next);
                throttled.put(next, own);
                active.add(own);
            }
            queue.waiters.remove(first);
            own.waiters.add(first);
            first.onThrottled();
        } while (!queue.isEmpty() && !queue.isLarge);
    }

    private void dropIfEmpty(WaitQueue queue) {
        PublishFlow flow = queue.owner;
        if (flow != null
                && queue.isEmpty()
                && throttled.remove(flow, queue)
                && !active.remove(queue)
                && !waitlist.remove(queue)) {
            List<WaitQueue> queues = parked.get(flow.stream());
            if (queues != null && queues.remove(queue) && queues.isEmpty()) {
                parked.remove(flow.stream());
            }
        }
    }

    /** Refuses further messages, because the node is about to announce the end of its streams. */
    void end() {
        ended = true;
    }

    /** Completes the waiting writes, and fails all waiting calls and every source, including later ones. */
    void close() {
        closed = true;
        writes.close();
        parked.values().forEach(active::addAll);
        parked.clear();
        active.addAll(waitlist.drain());
        List<PublishCall> calls = new ArrayList<>();
        for (WaitQueue queue : active) {
            for (Waiter waiter : queue.waiters) {
                if (waiter instanceof PublishCall call && call.claim()) {
                    calls.add(call);
                }
            }
            queue.waiters.clear();
        }
        Objects.requireNonNull(completer).add(calls, StoppedErrors.MESSAGE);
        completer.flush();
        List<Source> failed = List.copyOf(sources);
        sources.clear();
        failed.forEach(source -> source.fail(StoppedErrors.create()));
    }

    /** A FIFO queue of either sources (bulk) or single calls that wait for the same capacity. */
    private static final class WaitQueue {
        final boolean isBulk;
        final Priority priority;
        final boolean isLarge;
        final Set<Waiter> waiters = new LinkedHashSet<>();

        /** The throttled flow that owns this queue, or null if it is shared. */
        final @Nullable PublishFlow owner;

        /** Whether it has waited for credit, so that its waiting time says nothing about the links. */
        boolean wasParked;

        WaitQueue(boolean isBulk, Priority priority, boolean isLarge, @Nullable PublishFlow owner) {
            this.isBulk = isBulk;
            this.priority = priority;
            this.isLarge = isLarge;
            this.owner = owner;
        }

        boolean isBefore(WaitQueue other) {
            return priority == other.priority ? first().ticket < other.first().ticket : priority == Priority.CRITICAL;
        }

        boolean isEmpty() {
            return waiters.isEmpty();
        }

        Waiter first() {
            return waiters.iterator().next();
        }
    }
}
