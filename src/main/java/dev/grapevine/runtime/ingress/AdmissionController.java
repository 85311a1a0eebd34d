package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.topic.Priority;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Lets publishers go on as there is room in the outboxes, in the order in which they came to wait; critical ones look for
 * room in outboxes of their own, and wait for no others; those whose next message is a large one also wait until the peers
 * have fetched enough of those before, and hold up no others. Confined to the node's thread, on which it is made, but for what
 * says otherwise.
 *
 * <p>A flow that runs out of credit moves to a queue of its own, which takes turns only while it has credit, so it delays no other topic.
 *
 * <p>Nobody is let go on from within a step of the core: what a publisher then gives would wait for the step's end
 * unseen by the outboxes, and there would seem to be room for all.
 */
public final class AdmissionController {

    /** Bytes that publish calls may hold together; beyond it each holds one payload. */
    static final long MAX_HELD_BYTES = 64 << 20;

    /**
     * So many portions are given to the core one after the other; then the node's thread looks at its sockets and clocks before the
     * next. Where there is always room, as for a node alone, a source that keeps up would have that thread for itself.
     */
    static final int PORTIONS_A_TURN = 8;

    /** Says whether messages may go on. */
    @FunctionalInterface
    public interface Room {
        /**
         * Whether there is room.
         *
         * @param priority for messages of this priority
         * @param isLarge whether for a large one
         */
        boolean isThere(Priority priority, boolean isLarge);

        /** Whether there is, or can be, a stream of this name: a node publishes so many at most. */
        default boolean isForStream(String stream) {
            return true;
        }

        /** See {@link dev.grapevine.protocol.step.PublishRoom#credit}. */
        default long credit(PublishFlow flow) {
            return Long.MAX_VALUE;
        }
    }

    private final Room room;
    private final Scheduler scheduler;
    private final Thread thread = Thread.currentThread();
    private final List<Sessions> sessions = List.of(
            new Sessions(Priority.CRITICAL, false),
            new Sessions(Priority.CRITICAL, true),
            new Sessions(Priority.NORMAL, false),
            new Sessions(Priority.NORMAL, true));
    private final List<Waiting<?>> waiting = new ArrayList<>(sessions);

    /** The queues of flows that have run out of credit, until they are empty. */
    private final Map<PublishFlow, Waiting<?>> throttled = new ConcurrentHashMap<>();

    /** Those that are not in {@link #waiting} because they have no credit now, by stream. */
    private final Map<String, List<Waiting<?>>> parked = new LinkedHashMap<>();

    private final Set<PublishSession> open = new LinkedHashSet<>();
    private final WriteBackpressure writes;

    /** So many streams are remembered to have begun; then anew. */
    private static final int MOST_BEGUN = 8192;

    /** Streams to which this node has published lately, and which had credit left. */
    private final Set<String> begun = ConcurrentHashMap.newKeySet();

    private volatile boolean criticalBlocked;
    private volatile boolean normalBlocked;
    private long turns;
    private boolean admitting;
    private boolean scheduled;
    private boolean closed;
    private boolean ended;
    private volatile long heldBytes;
    private volatile long throttledBytes;

    /**
     * Nobody waits yet.
     *
     * @param room whether messages may go on
     * @param scheduler the node's thread
     */
    public AdmissionController(Room room, Scheduler scheduler) {
        this.room = room;
        this.scheduler = scheduler;
        this.writes = new WriteBackpressure(room, scheduler);
    }

    /** The node's thread. */
    Scheduler scheduler() {
        return scheduler;
    }

    /** Whether the caller is on the node's thread. */
    boolean isHere() {
        return Thread.currentThread() == thread;
    }

    /** Whether the node has stopped. */
    boolean isClosed() {
        return closed;
    }

    /** Refuses further messages: peers are about to be told that they have all. */
    void end() {
        ended = true;
    }

    /** Others wait too. */
    void add(Waiting<?> others) {
        waiting.add(others);
    }

    /** A session begins: it fails when the node stops, even while it waits for its source. */
    void enter(PublishSession session) {
        if (closed) {
            session.fail(StoppedErrors.create());
        } else {
            open.add(session);
        }
    }

    /**
     * A session is over.
     *
     * @param isWaiting whether it waits for room
     */
    void leave(PublishSession session, boolean isWaiting) {
        open.remove(session);
        if (isWaiting) {
            sessions.forEach(queue -> queue.waiters.remove(session));
            withdraw(session);
        }
    }

    /** Removes a cancelled call from the queue of its flow, if it is there. */
    void withdraw(Waiter waiter) {
        Waiting<?> queue = throttled.get(waiter.flow());
        if (queue != null) {
            queue.waiters.remove(waiter);
            dropIfEmpty(queue);
        }
    }

    /** Whether calls of this flow wait for credit. From any thread. */
    boolean isThrottled(PublishFlow flow) {
        return !throttled.isEmpty() && throttled.containsKey(flow);
    }

    /** Lets the parked flows of a stream try again after the present step. */
    public void creditAvailable(String stream) {
        List<Waiting<?>> queues = parked.remove(stream);
        if (queues != null) {
            waiting.addAll(queues);
        }
    }

    /** A session holds so many bytes more than before, or fewer. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // written on the node's thread only
    void held(long difference, boolean wasThrottled) {
        if (wasThrottled) {
            throttledBytes += difference;
        } else {
            heldBytes += difference;
        }
    }

    /** Whether sessions hold so much together that each may hold one payload only; throttled ones do not crowd others. From any thread. */
    boolean isCrowded(boolean wasThrottled) {
        return heldBytes + (wasThrottled ? throttledBytes : 0) > MAX_HELD_BYTES;
    }

    /**
     * Gives a run to the core.
     *
     * @return why it was not taken, or null
     */
    @Nullable String publish(String stream, List<Bytes> run, CommandQueue commands) {
        if (!room.isForStream(stream)) {
            return "This node publishes to as many topics as it may (maxStreams): not to '" + StreamName.topic(stream)
                    + "'";
        }
        if (ended || !commands.accept(new Input.Publish(stream, run))) {
            return StoppedErrors.MESSAGE;
        }
        if (room.credit(new PublishFlow(stream, false, false)) > 0) {
            begun(stream);
        } else {
            begun.remove(stream);
        }
        return null;
    }

    /** Something was published, so there is a stream of this name. */
    void begun(String stream) {
        if (!begun.contains(stream)) {
            if (begun.size() >= MOST_BEGUN) {
                begun.clear();
            }
            begun.add(stream);
        }
    }

    /**
     * Whether a small message need not wait: there is its stream, and when last looked, which is after each publication, there
     * was room and nobody waited for it. From any thread.
     */
    boolean isClear(String stream, Priority priority) {
        return !(priority == Priority.CRITICAL ? criticalBlocked : normalBlocked) && begun.contains(stream);
    }

    /** Looks whether the next small message need not wait. */
    void look(Priority priority) {
        boolean blocked = !room.isThere(priority, false);
        for (Waiting<?> queue : waiting) {
            blocked |= queue.flow == null && queue.priority == priority && !queue.isLarge && !queue.isEmpty();
        }
        if (priority == Priority.CRITICAL) {
            criticalBlocked = blocked;
        } else {
            normalBlocked = blocked;
        }
    }

    /** Lets a session go on now, or once there is room. */
    void await(PublishSession session) {
        if (!closed) {
            for (Sessions queue : sessions) {
                if (queue.priority == session.priority() && queue.isLarge == session.isLarge()) {
                    queue.waiters.add(session);
                    session.turn(turn());
                }
            }
            if (!admitting) { // else it was let go on and came back to wait: the loop sees it, after the others
                come();
            }
        }
    }

    /** The turn of whoever comes to wait next. */
    long turn() {
        return ++turns;
    }

    /** Somebody has come to wait: those for whom there is room go on, unless they will anyway. */
    void come() {
        if (!scheduled) {
            admit();
        }
        look(Priority.CRITICAL);
        look(Priority.NORMAL);
    }

    /**
     * Waits until the caller of a write may go on; to be subscribed to on the node's thread once the write was carried out.
     *
     * @param size bytes of the entry
     * @return see {@link WriteBackpressure#await}
     */
    Mono<Void> written(int size) {
        return Mono.defer(() -> {
            look(Priority.NORMAL); // a message need not wait only where writes have left room
            return writes.await(size);
        });
    }

    /** Room may have come: those who wait are let go on after the present step. */
    public void resume() {
        writes.resume();
        if (admitting || scheduled) {
            return; // a look follows
        }
        if (next() != null) {
            scheduled = true;
            scheduler.schedule(this::goOn);
        } else {
            lookAgain();
        }
    }

    private void goOn() {
        scheduled = false;
        admit();
        lookAgain();
    }

    private void lookAgain() {
        if (criticalBlocked) {
            look(Priority.CRITICAL);
        }
        if (normalBlocked) {
            look(Priority.NORMAL);
        }
    }

    private void admit() {
        admitting = true;
        try {
            Waiting<?> queue = next();
            for (int portions = 0; queue != null && portions < PORTIONS_A_TURN; portions++) {
                proceed(queue);
                queue = next();
            }
            if (queue != null) {
                scheduled = true;
                scheduler.schedule(this::goOn, 1, TimeUnit.NANOSECONDS); // by the clock: behind the sockets
            }
        } finally {
            admitting = false;
        }
    }

    private <W extends Waiter> void proceed(Waiting<W> queue) {
        PublishFlow flow = queue.first().flow();
        long credit = room.credit(flow);
        if (queue.flow == null && (credit <= 0 || isThrottled(flow))) {
            divert(queue, flow);
        } else if (credit <= 0) {
            waiting.remove(queue);
            parked.computeIfAbsent(flow.stream(), stream -> new ArrayList<>()).add(queue);
        } else {
            queue.proceed(credit);
            dropIfEmpty(queue);
        }
    }

    /** Gives a flow its own queue, and moves all throttled calls at the front of a shared queue to theirs. */
    @SuppressWarnings("unchecked") // a flow consists of one kind of waiter
    private <W extends Waiter> void divert(Waiting<W> shared, PublishFlow flow) {
        if (!isThrottled(flow)) {
            Waiting<W> own = shared.sibling();
            own.flow = flow;
            throttled.put(flow, own);
            waiting.add(own);
        }
        // Large calls move one per turn, or they would overtake earlier small ones.
        do {
            W first = shared.first();
            Waiting<W> own = (Waiting<W>) throttled.get(first.flow());
            if (own == null) {
                return;
            }
            shared.waiters.remove(first);
            own.waiters.add(first);
            first.throttled();
        } while (!shared.isEmpty() && !shared.isLarge);
    }

    private void dropIfEmpty(Waiting<?> queue) {
        PublishFlow flow = queue.flow;
        if (flow != null && queue.isEmpty() && throttled.remove(flow, queue) && !waiting.remove(queue)) {
            parked.computeIfPresent(
                    flow.stream(), (stream, queues) -> queues.remove(queue) && queues.isEmpty() ? null : queues);
        }
    }

    /**
     * Whose turn it is among those that wait and have room: the critical ones', then in the order in which they came, so that
     * neither small messages nor large ones wait for ever while there are always some of the others.
     */
    private @Nullable Waiting<?> next() {
        Waiting<?> first = null;
        for (Waiting<?> queue : waiting) {
            if (!queue.isEmpty()
                    && (first == null || queue.isBefore(first))
                    && room.isThere(queue.priority, queue.first().isLarge())) {
                first = queue;
            }
        }
        return first;
    }

    /** The node stops: every session, and each that comes later, fails. */
    void close() {
        closed = true;
        writes.close();
        parked.values().forEach(waiting::addAll);
        parked.clear();
        List.copyOf(waiting).forEach(Waiting::close);
        List<PublishSession> ended = List.copyOf(open);
        open.clear();
        ended.forEach(session -> session.fail(StoppedErrors.create()));
    }

    /** A publish call that waits. */
    interface Waiter {
        PublishFlow flow();

        /** Whether its next message is a large one. */
        boolean isLarge();

        /** When it began to wait, as a number that rises. */
        long turn();

        /** It waits for credit, which may take long, so it must release what it shares with other topics. */
        void throttled();
    }

    /** Those who wait for the same room, in the order in which they came. */
    abstract static class Waiting<W extends Waiter> {
        final Priority priority;
        final boolean isLarge;
        final Set<W> waiters = new LinkedHashSet<>();

        /** The throttled flow that owns this queue; null if it is shared. */
        private @Nullable PublishFlow flow;

        Waiting(Priority priority, boolean isLarge) {
            this.priority = priority;
            this.isLarge = isLarge;
        }

        private boolean isBefore(Waiting<?> other) {
            return priority == other.priority ? first().turn() < other.first().turn() : priority == Priority.CRITICAL;
        }

        final boolean isEmpty() {
            return waiters.isEmpty();
        }

        final W first() {
            return waiters.iterator().next();
        }

        /** An empty queue of the same kind. */
        abstract Waiting<W> sibling();

        /** There is room for the first, and so many bytes of credit. */
        abstract void proceed(long credit);

        /** The node stops, and nobody waits any more. */
        abstract void close();
    }

    private static final class Sessions extends Waiting<PublishSession> {

        Sessions(Priority priority, boolean isLarge) {
            super(priority, isLarge);
        }

        @Override
        Sessions sibling() {
            return new Sessions(priority, isLarge);
        }

        @Override
        void proceed(long credit) {
            PublishSession session = first();
            waiters.remove(session);
            session.proceed(credit);
        }

        @Override
        void close() {
            waiters.clear(); // they are failed with those that wait for their sources
        }
    }
}
