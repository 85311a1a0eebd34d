package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.topic.Priority;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.MonoSink;

/** A single message on its way to the core; claimed once, by the node's thread to be published, or by who takes it back. */
final class PublishCall implements AdmissionController.Waiter {

    private final PublishFlow flow;
    private final Priority priority;
    private final Bytes payload;
    private final @Nullable MonoSink<Void> caller;
    private final AtomicBoolean claimed = new AtomicBoolean();
    private final AtomicReference<@Nullable AtomicInteger> counter = new AtomicReference<>();
    private long turn;
    private @Nullable String refusal;

    /**
     * A message that nobody has claimed.
     *
     * @param flow has the stream on which it is published
     * @param priority of that stream
     * @param caller waits for it; null if the node has taken the message over, so that its call is over
     */
    PublishCall(PublishFlow flow, Priority priority, Bytes payload, @Nullable MonoSink<Void> caller) {
        this.flow = flow;
        this.priority = priority;
        this.payload = payload;
        this.caller = caller;
    }

    String stream() {
        return flow.stream();
    }

    @Override
    public PublishFlow flow() {
        return flow;
    }

    /** Counts the call among those that no later message may overtake, until {@link #uncount()}. */
    void countIn(AtomicInteger waitingCalls) {
        waitingCalls.incrementAndGet();
        counter.set(waitingCalls);
    }

    void uncount() {
        AtomicInteger waitingCalls = counter.getAndSet(null);
        if (waitingCalls != null) {
            waitingCalls.decrementAndGet();
        }
    }

    @Override
    public void throttled() {
        uncount();
    }

    Priority priority() {
        return priority;
    }

    Bytes payload() {
        return payload;
    }

    @Override
    public boolean isLarge() {
        return PublishSession.isLarge(payload);
    }

    boolean isTakenOver() {
        return caller == null;
    }

    boolean claim() {
        return claimed.compareAndSet(false, true);
    }

    boolean isClaimed() {
        return claimed.get();
    }

    @Override
    public long turn() {
        return turn;
    }

    void turn(long number) {
        turn = number;
    }

    /** It has ended, which {@link #tell} tells: why it was not published, or null if it was. */
    void end(@Nullable String reason) {
        refusal = reason;
    }

    void tell() {
        if (caller != null && refusal != null) {
            caller.error(new IllegalStateException(refusal));
        } else if (caller != null) {
            caller.success();
        }
    }
}
