package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.topic.Priority;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * The way of single messages to the node's thread, all in one queue: what has come together is published together.
 *
 * <p>While there is room the node takes messages over, so that their calls are over at once, on the callers' own threads: an
 * answer from the node's thread would wake another thread for each, beside those that the message itself wakes.
 *
 * <p>What is taken over is certain to be carried out: it is queued on the node's thread, before whatever anybody asks of the
 * node afterwards, and nothing is taken over that may have to wait, or would pass a call that does, or once the node
 * {@linkplain #end has been told to stop}. How much is under way to the node's thread is bounded, and by so much an outbox may
 * be filled beyond its mark. Only a pipeline that fails can lose it.
 */
final class PublishQueue {

    /** Most messages that are taken over and under way to the node's thread. */
    static final int MAX_MESSAGES = 64;

    /** Most bytes of these, which is one run. */
    static final int MAX_BYTES = DisseminationFrame.RUN_BYTES;

    private static final Logger log = LoggerFactory.getLogger(PublishQueue.class);

    private final CommandQueue commands;
    private final PublishCompleter answers;
    private final InFlightCalls underWay = new InFlightCalls("messages", MAX_MESSAGES, MAX_BYTES);
    private final AtomicInteger criticalCalls = new AtomicInteger();
    private final AtomicInteger normalCalls = new AtomicInteger();
    private final Queue<PublishCall> arriving = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean ended;

    /** On the node's thread only, by priority and whether they are large. */
    private final List<PublishCalls> waiting = new ArrayList<>();

    /**
     * Nothing is under way.
     *
     * @param commands the way to the core
     * @param answers where calls that waited are answered
     */
    PublishQueue(CommandQueue commands, Scheduler answers) {
        this.commands = commands;
        this.answers = new PublishCompleter(answers);
    }

    /** The node is bound; on its thread, before anything is given to it. */
    void open(AdmissionController admission) {
        for (Priority priority : Priority.values()) {
            for (boolean isLarge : new boolean[] {false, true}) {
                PublishCalls calls =
                        new PublishCalls(priority, isLarge, admission, run -> publish(run, admission), this::refuse);
                waiting.add(calls);
                admission.add(calls);
            }
        }
    }

    private PublishCalls waiting(PublishCall call) {
        for (PublishCalls calls : waiting) {
            if (calls.priority == call.priority() && calls.isLarge == call.isLarge()) {
                return calls;
            }
        }
        throw new IllegalStateException("The node is not bound");
    }

    /**
     * Takes a message over, or leaves it to a call that waits; on the caller's thread.
     *
     * @param flow has the stream's name: the topic's, or that of its critical messages
     * @return whether it will be published
     */
    boolean take(PublishFlow flow, Priority priority, Bytes payload, AdmissionController admission) {
        PublishCall call = new PublishCall(flow, priority, payload, null);
        if (ended
                || call.isLarge()
                || waitingCalls(priority).get() > 0
                || !admission.isClear(flow.stream(), priority)
                || admission.isThrottled(flow)
                || underWay.enter(payload.length()) != null) {
            return false;
        }
        boolean isSent = send(call, admission);
        // Who sees here that it has not ended was queued before what the end brings. Who sees that it has may be too
        // late, and takes the message back, unless it is published already.
        return !((ended || !isSent) && takeBack(call));
    }

    private AtomicInteger waitingCalls(Priority priority) {
        return priority == Priority.CRITICAL ? criticalCalls : normalCalls;
    }

    /**
     * A call that waits for the node. Until it is over no message of its priority is taken over: of two calls of one thread the
     * second would pass it. Small messages may pass large ones.
     *
     * @param flow has the stream's name: the topic's, or that of its critical messages
     * @return completes, or fails, on an answer thread
     */
    Mono<Void> await(PublishFlow flow, Priority priority, Bytes payload, AdmissionController admission) {
        return Mono.create(caller -> {
            PublishCall call = new PublishCall(flow, priority, payload, caller);
            if (!call.isLarge()) {
                call.countIn(waitingCalls(priority));
            }
            caller.onCancel(() -> cancel(call, admission));
            send(call, admission);
        });
    }

    private void cancel(PublishCall call, AdmissionController admission) {
        if (takeBack(call)) {
            try {
                admission.scheduler().schedule(() -> waiting(call).remove(call));
            } catch (RejectedExecutionException e) {
                log.trace("The node has stopped, and nobody waits any more", e);
            }
        }
    }

    private boolean takeBack(PublishCall call) {
        boolean isBack = call.claim();
        if (isBack) {
            leave(call);
        }
        return isBack;
    }

    /** A message that was claimed is published, or will never be. */
    private void leave(PublishCall call) {
        if (call.isTakenOver()) {
            underWay.leave(call.payload().length());
        } else {
            call.uncount();
        }
    }

    /** Returns false if the node's thread is gone, and with it the node. */
    private boolean send(PublishCall call, AdmissionController admission) {
        arriving.add(call);
        if (!scheduled.compareAndSet(false, true)) {
            return true; // the node's thread has yet to look
        }
        try {
            admission.scheduler().schedule(() -> receive(admission));
            return true;
        } catch (RejectedExecutionException e) {
            scheduled.set(false);
            refuse(stranded());
            return false;
        } catch (RuntimeException | Error e) {
            scheduled.set(false);
            arriving.remove(call);
            takeBack(call);
            throw e;
        }
    }

    private void receive(AdmissionController admission) {
        scheduled.set(false); // first: who comes from here on has the node's thread look again
        if (admission.isClosed()) {
            refuse(stranded());
            return;
        }
        Set<PublishCall> takenOver = new LinkedHashSet<>();
        for (PublishCall call = arriving.poll(); call != null; call = arriving.poll()) {
            if (call.isTakenOver()) {
                takenOver.add(call);
            } else if (!call.isClaimed()) {
                waiting(call).add(call);
            }
        }
        while (!takenOver.isEmpty()) {
            publish(PublishCalls.run(takenOver, Long.MAX_VALUE), admission);
        }
        admission.come();
    }

    /** Those that wait for a node that has stopped. Who was taken over meanwhile is about to see that it has ended. */
    private List<PublishCall> stranded() {
        List<PublishCall> calls = new ArrayList<>();
        arriving.removeIf(call -> call.isClaimed() || (!call.isTakenOver() && call.claim() && calls.add(call)));
        return calls;
    }

    private void publish(List<PublishCall> run, AdmissionController admission) {
        if (run.isEmpty()) {
            return; // all were taken back
        }
        String stream = run.get(0).stream();
        List<Bytes> payloads = run.stream().map(PublishCall::payload).toList();
        String refusal = admission.publish(stream, payloads, commands);
        if (!run.get(0).isTakenOver()) {
            end(run, refusal);
            tellBehindFlush(admission);
            return;
        }
        run.forEach(this::leave);
        if (refusal != null) {
            end();
            log.warn(
                    "{} messages to '{}' are lost: the node failed after their calls were over",
                    run.size(),
                    StreamName.topic(stream));
        }
    }

    /** Waking the callers' threads before what the step has just written is flushed would make every peer wait. */
    private void tellBehindFlush(AdmissionController admission) {
        try {
            admission.scheduler().schedule(() -> {
                if (!admission.isClosed()) { // else all have been told
                    answers.tell();
                }
            });
        } catch (RejectedExecutionException e) {
            answers.tell(); // the node stops, and what was published is published
        }
    }

    private void refuse(List<PublishCall> calls) {
        end(calls, StoppedErrors.MESSAGE);
        answers.tell();
    }

    private void end(List<PublishCall> calls, @Nullable String refusal) {
        for (PublishCall call : calls) {
            call.end(refusal);
            leave(call); // before its end is told: who waits for that and calls again passes nobody
        }
        answers.add(calls);
    }

    /** The node is told to stop, or has failed: from now on every call is answered by the node. From any thread. */
    void end() {
        ended = true;
    }
}
