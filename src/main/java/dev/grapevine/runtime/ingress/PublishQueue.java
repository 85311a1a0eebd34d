package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.support.InFlightCalls;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.topic.Priority;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/**
 * Carries single messages from user threads to the event loop, in one queue. Messages that arrive together are
 * published as a batch.
 *
 * <p>While there is capacity, a message is <em>accepted</em> on the fast path: its call completes on the caller's
 * thread, which saves waking an answer thread per message. Any other message waits in the {@link AdmissionController}.
 *
 * <p>An accepted message is lost only if the node's pipeline fails. It is queued on the event loop ahead of any later
 * request, and no message is accepted that might have to wait, would overtake a waiting call, or arrives once the node
 * is stopping. Accepted messages are bounded, and an outbox can exceed its high-water mark by about one batch.
 */
final class PublishQueue {

    /** The maximum number of accepted messages that have not reached the core. It covers the event loop's wake-up. */
    private static final int MAX_ACCEPTED = 4096;

    /** Their maximum size. More would fill an empty outbox for so long that a thin link would count as paused. */
    private static final int MAX_ACCEPTED_BYTES = 8 * Waiter.BATCH_BYTES;

    /** The credit that covers all accepted messages, with or without headers. */
    static final long AMPLE_CREDIT = MAX_ACCEPTED_BYTES + MAX_ACCEPTED * 2L * DisseminationFrame.MESSAGE_OVERHEAD;

    /** The bound for critical messages, and while a slow subscriber or link applies backpressure. They fit one batch. */
    private static final int MAX_ACCEPTED_WITHOUT_BURST = 64;

    private static final Logger log = LoggerFactory.getLogger(PublishQueue.class);

    private final AdmissionController admission;
    private final PublishCompleter completer;
    private final AtomicBoolean stopping;
    private final InFlightCalls accepted = new InFlightCalls("messages", MAX_ACCEPTED, MAX_ACCEPTED_BYTES);
    private final AtomicInteger criticalBlockers = new AtomicInteger();
    private final AtomicInteger normalBlockers = new AtomicInteger();

    /** Counts large calls by the hash of their stream. A collision only sends a message through admission control. */
    private final AtomicInteger[] largeBlockers =
            Stream.generate(AtomicInteger::new).limit(64).toArray(AtomicInteger[]::new);

    private final Queue<PublishCall> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean drainScheduled = new AtomicBoolean();

    /** Creates a queue whose fast path closes once {@code stopping} is set. It sets the flag if the pipeline fails. */
    PublishQueue(AdmissionController admission, PublishCompleter completer, AtomicBoolean stopping) {
        this.admission = admission;
        this.completer = completer;
        this.stopping = stopping;
    }

    /** Tries the fast path. Returns true if the message will be published, false if it must be {@link #submit}ted. */
    boolean tryAccept(PublishFlow flow, Priority priority, Bytes payload) {
        if (stopping.get()
                || Waiter.isLarge(payload)
                || blockers(priority).get() > 0
                || largeBlockers(flow).get() > 0
                || !admission.isClear(flow.stream(), priority)
                || admission.isThrottled(flow)
                || !tryAcquire(flow.stream(), priority, HeaderedBytes.size(payload))) {
            return false;
        }
        PublishCall call = new PublishCall(flow, priority, payload, null);
        boolean isQueued = enqueue(call);
        // If the flag is still clear, the message is ahead of the shutdown. Otherwise it may be too late, and is
        // withdrawn unless it has been published already.
        return !((stopping.get() || !isQueued) && withdraw(call));
    }

    private boolean tryAcquire(String stream, Priority priority, int size) {
        return admission.allowsBurst(stream, priority)
                ? accepted.tryAcquire(size) == null
                : accepted.tryAcquireWithin(size, MAX_ACCEPTED_WITHOUT_BURST, Waiter.BATCH_BYTES);
    }

    /**
     * Publishes a message once there is capacity, and completes on an answer thread. Meanwhile the fast path is closed
     * for its priority, or the same thread's next message could overtake it. A large one closes it only for its stream.
     */
    Mono<Void> submit(PublishFlow flow, Priority priority, Bytes payload) {
        return Mono.create(caller -> {
            PublishCall call = new PublishCall(flow, priority, payload, caller);
            call.blockFastPath(call.isLarge() ? largeBlockers(flow) : blockers(priority));
            caller.onCancel(() -> cancel(call));
            enqueue(call);
        });
    }

    private AtomicInteger blockers(Priority priority) {
        return priority == Priority.CRITICAL ? criticalBlockers : normalBlockers;
    }

    private AtomicInteger largeBlockers(PublishFlow flow) {
        return largeBlockers[Math.floorMod(flow.stream().hashCode(), largeBlockers.length)];
    }

    private void cancel(PublishCall call) {
        if (withdraw(call)) {
            try {
                admission.eventLoop().schedule(() -> admission.remove(call));
            } catch (RejectedExecutionException e) {
                log.trace("The node has stopped; the cancelled publish call is not waiting any more", e);
            }
        }
    }

    /** Claims a call so that it is never published. Returns false if it was claimed before. */
    private boolean withdraw(PublishCall call) {
        if (!call.claim()) {
            return false;
        }
        if (call.isAccepted()) {
            accepted.release(HeaderedBytes.size(call.payload));
        } else {
            call.unblockFastPath();
        }
        return true;
    }

    /** Returns false if the event loop has terminated. */
    private boolean enqueue(PublishCall call) {
        queue.add(call);
        if (drainScheduled.get() || !drainScheduled.compareAndSet(false, true)) {
            return true;
        }
        try {
            admission.eventLoop().schedule(this::drain);
            return true;
        } catch (RejectedExecutionException e) {
            drainScheduled.set(false);
            failWaitingCalls();
            return false;
        } catch (RuntimeException | Error e) {
            drainScheduled.set(false);
            queue.remove(call);
            withdraw(call);
            throw e;
        }
    }

    /** Publishes the accepted messages and passes the others to admission control. Runs on the event loop. */
    private void drain() {
        drainScheduled.set(false); // first, so that a call that arrives from here on schedules another drain
        if (admission.isClosed()) {
            failWaitingCalls();
            return;
        }
        Map<PublishFlow, Queue<PublishCall>> ready = new LinkedHashMap<>(); // so that no batch scans other flows
        for (PublishCall call = queue.poll(); call != null; call = queue.poll()) {
            if (call.isAccepted()) {
                ready.computeIfAbsent(call.flow(), flow -> new ArrayDeque<>()).add(call);
            } else if (!call.isClaimed()) {
                admission.add(call);
            }
        }
        for (Queue<PublishCall> calls : ready.values()) {
            while (!calls.isEmpty()) {
                publishAccepted(PublishCall.takeBatch(calls, Long.MAX_VALUE));
            }
        }
        admission.admitArrivals();
    }

    private void publishAccepted(List<PublishCall> batch) {
        if (batch.isEmpty()) {
            return;
        }
        String refusal = admission.publish(batch);
        long bytes = 0;
        for (PublishCall call : batch) {
            bytes += HeaderedBytes.size(call.payload);
        }
        admission.checkBlocked(batch.get(0).priority); // first, or the bound would be accepted once more
        accepted.release(batch.size(), bytes);
        if (refusal != null) {
            stopping.set(true);
            log.warn(
                    "Lost {} messages to '{}': the node failed after their publish calls had completed",
                    batch.size(),
                    StreamName.topic(batch.get(0).flow().stream()));
        }
    }

    /** Fails the queued calls of a stopped node. Accepted messages are withdrawn by {@link #tryAccept} itself. */
    private void failWaitingCalls() {
        List<PublishCall> calls = new ArrayList<>();
        queue.removeIf(call -> call.isClaimed() || (!call.isAccepted() && call.claim() && calls.add(call)));
        completer.add(calls, StoppedErrors.MESSAGE);
        completer.flush();
    }
}
