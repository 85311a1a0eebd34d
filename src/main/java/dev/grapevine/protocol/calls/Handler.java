package dev.grapevine.protocol.calls;

import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The capacity of a local responder or worker.
 *
 * <p>Requests beyond the concurrency wait here. Jobs stay with their senders, where another worker can still get them.
 * Only while jobs are so short that the network would be the bottleneck does a worker prefetch a few milliseconds of
 * them. Senders that were refused are granted the free capacity in turn, so that none starves.
 */
final class Handler {

    private static final int MAX_WAITING_REQUESTS = 65_536;
    private static final long MAX_WAITING_BYTES = 64 << 20;
    private static final int MAX_PREFETCH = 1_024;

    /** The time from acceptance to completion below which a job raises the prefetch, and above which it lowers it. */
    private static final long PREFETCH_NANOS = 20_000_000L;

    /** How long capacity stays reserved for a sender that does not answer its grant. */
    private static final long RESERVATION_NANOS = 1_000_000_000L;

    private static final class Reservation {
        private int jobs;
        private long until;
    }

    final long id;
    final CallName name;
    final int concurrency;

    /** Whether it stays offered after the leave. Its calls then keep arriving, so a drain does not wait for them. */
    final boolean isServedUntilStop;

    private final NavigableSet<Execution> waiting = new TreeSet<>(Comparator.comparingLong(execution -> execution.id));
    private final Set<Session> refused = new LinkedHashSet<>();
    private final Map<Session, Reservation> reservations = new LinkedHashMap<>();

    private int running;
    private long runningBytes;
    private long waitingBytes;
    private int prefetch;
    private int reserved;

    /** The moving average of the time that a request runs, in nanoseconds. */
    private long duration;

    /** When a caller last gave up on a request that had waited, and for how long the newest ones start first. */
    private long gaveUpAt;

    private long newestFirstNanos;

    Handler(long id, CallName name, int concurrency, boolean isServedUntilStop) {
        this.id = id;
        this.name = name;
        this.concurrency = concurrency;
        this.isServedUntilStop = isServedUntilStop;
    }

    /** Returns the number of jobs that this worker accepts at a time, or 0 for a responder. */
    int window() {
        return name.isQueue() ? concurrency + prefetch : 0;
    }

    boolean isIdle() {
        return running == 0 && waiting.isEmpty();
    }

    /** Returns whether there is capacity for a call from a sender, and uses up its reservation. */
    boolean admit(Session sender) {
        if (!name.isQueue()) {
            return waiting.size() < MAX_WAITING_REQUESTS && waitingBytes < MAX_WAITING_BYTES;
        }
        Reservation reservation = reservations.isEmpty() ? null : reservations.get(sender);
        if (reservation != null && reservation.jobs > 0 && hasMemory()) {
            reservation.jobs--;
            reserved--;
            return true;
        }
        return refused.isEmpty() && free() > 0;
    }

    private int free() {
        return hasMemory() ? window() - running - reserved : 0;
    }

    private boolean hasMemory() {
        return running < concurrency || runningBytes < MAX_WAITING_BYTES;
    }

    void enqueue(Execution execution) {
        waiting.add(execution);
        waitingBytes += HeaderedBytes.size(execution.call.payload());
    }

    void dequeue(Execution execution) {
        if (waiting.remove(execution)) {
            waitingBytes -= HeaderedBytes.size(execution.call.payload());
        }
    }

    List<Execution> waiting(Predicate<Execution> condition) {
        return waiting.isEmpty()
                ? List.of()
                : waiting.stream().filter(condition).toList();
    }

    /** Starts waiting requests while there is capacity, except those of callers that are behind on their replies. */
    void startWaiting(long now, Consumer<Execution> starter) {
        if (waiting.isEmpty()) {
            return;
        }
        Iterator<Execution> each = newestFirstLeft(now) > 0 ? waiting.descendingIterator() : waiting.iterator();
        while (running < concurrency && each.hasNext()) {
            Execution execution = each.next();
            if (execution.session == null || !execution.session.isCongested(execution.call.isStream())) {
                each.remove();
                waitingBytes -= HeaderedBytes.size(execution.call.payload());
                starter.accept(execution);
            }
        }
    }

    /**
     * Records that a request was cancelled or timed out. If it had waited, the queue is longer than its callers accept,
     * and the oldest requests would be started only to be cancelled too. The newest then start first (adaptive LIFO),
     * for long enough that the next cancellation of a sustained overload renews it.
     */
    void callerGaveUp(Execution request, long now) {
        long waited = (request.isRunning ? request.startedAt : now) - request.acceptedAt;
        newestFirstNanos = Math.max(newestFirstLeft(now), 2 * waited);
        gaveUpAt = now;
    }

    private long newestFirstLeft(long now) {
        return newestFirstNanos == 0 ? 0 : newestFirstNanos - (now - gaveUpAt);
    }

    /** Returns whether a call can be handed to the runtime without waiting here. */
    boolean canStart(Session sender, boolean isStream) {
        return name.isQueue() || (running < concurrency && waiting.isEmpty() && !sender.isCongested(isStream));
    }

    void started(Execution execution) {
        execution.isPrefetched = running++ >= concurrency;
        runningBytes += HeaderedBytes.size(execution.call.payload());
    }

    void finished(Execution execution, boolean isSuccess, long now) {
        running--;
        if (!execution.call.isStream()) {
            duration += (now - execution.startedAt - duration) / 8;
        }
        runningBytes -= HeaderedBytes.size(execution.call.payload());
        boolean isShort = isSuccess && now - execution.acceptedAt < PREFETCH_NANOS;
        prefetch = Math.max(0, Math.min(MAX_PREFETCH, prefetch + (isShort ? 1 : -1)));
    }

    /**
     * Returns whether a waiting request has too little time left to be started. Under overload, the oldest requests
     * would otherwise take all the capacity only to be cancelled at their deadlines.
     */
    boolean isTooLateFor(Execution request, long now) {
        long timeout = request.call.timeout();
        if (timeout == 0) {
            return now - request.acceptedAt >= CallCore.START_NANOS;
        }
        return request.deadline - now <= Math.min(timeout / 2, Math.max(timeout / 10, 2 * duration));
    }

    void stopPrefetching() {
        prefetch = 0;
    }

    /** Puts a sender in line for a grant. */
    void awaitGrant(Session sender) {
        refused.add(sender);
    }

    /** Divides the free capacity among the senders in line. */
    void grant(long now, SessionTable sessions) {
        if (!name.isQueue()) {
            announceSpareCapacity(sessions);
            return;
        }
        while (!refused.isEmpty() && free() > 0) {
            int jobs = (free() + refused.size() - 1) / refused.size();
            Session sender = refused.iterator().next();
            refused.remove(sender);
            Reservation reservation = reservations.computeIfAbsent(sender, unused -> new Reservation());
            reservation.jobs += jobs;
            reservation.until = now + RESERVATION_NANOS;
            reserved += jobs;
            sessions.send(sender, new CallMessage.Grant(name, jobs));
        }
    }

    /** A responder reserves nothing, because a request that finds it full waits. */
    private void announceSpareCapacity(SessionTable sessions) {
        if (!refused.isEmpty() && waiting.isEmpty() && running < concurrency) {
            int share = (concurrency - running + refused.size() - 1) / refused.size();
            refused.forEach(caller -> sessions.send(caller, new CallMessage.Grant(name, share)));
            refused.clear();
        }
    }

    void release(Session sender) {
        Reservation reservation = reservations.remove(sender);
        reserved -= reservation == null ? 0 : reservation.jobs;
    }

    void remove(Session sender) {
        release(sender);
        refused.remove(sender);
    }

    /** Returns whether a request waits for capacity, or reserved capacity for its jobs. */
    boolean hasWaiting() {
        return !waiting.isEmpty() || !reservations.isEmpty();
    }

    void expireReservations(long now) {
        for (Session sender : List.copyOf(reservations.keySet())) {
            if (now - Objects.requireNonNull(reservations.get(sender)).until >= 0) {
                release(sender);
            }
        }
    }
}
