package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.topic.Priority;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.MonoSink;

/** A single message on its way to the core. It is claimed exactly once: to publish it, fail it or withdraw it. */
final class PublishCall extends Waiter {

    final Bytes payload;

    /** The waiting caller, or null if the message was accepted on the fast path and its call has completed. */
    final @Nullable MonoSink<Void> caller;

    private final PublishFlow flow;
    private final AtomicBoolean claimed = new AtomicBoolean();
    private final AtomicReference<@Nullable AtomicInteger> blockers = new AtomicReference<>();

    PublishCall(PublishFlow flow, Priority priority, Bytes payload, @Nullable MonoSink<Void> caller) {
        super(priority);
        this.flow = flow;
        this.payload = payload;
        this.caller = caller;
    }

    /**
     * Removes and claims the first call and the following ones of its flow, up to a batch or the credit. The scan is
     * bounded, so that finding the calls does not take longer than publishing them.
     *
     * @param queue holds at least one call, and no other kind of waiter
     * @return the batch, which is empty if all its calls were withdrawn
     */
    static List<PublishCall> takeBatch(Collection<? extends Waiter> queue, long credit) {
        Waiter first = queue.iterator().next();
        long creditLeft = credit;
        List<PublishCall> batch = new ArrayList<>();
        long bytes = 0;
        Iterator<? extends Waiter> calls = queue.iterator();
        for (int scanned = 0; calls.hasNext() && creditLeft > 0 && scanned < BATCH_MESSAGES; scanned++) {
            PublishCall next = (PublishCall) calls.next();
            if (!next.flow.equals(first.flow())) {
                continue;
            }
            if (next.isLarge() != first.isLarge()
                    || (!batch.isEmpty() && bytes + HeaderedBytes.size(next.payload) > BATCH_BYTES)) {
                break;
            }
            calls.remove();
            if (next.claim()) {
                batch.add(next);
                bytes += HeaderedBytes.size(next.payload);
                creditLeft -= Demand.cost(next.payload);
            }
        }
        return batch;
    }

    @Override
    PublishFlow flow() {
        return flow;
    }

    @Override
    boolean isLarge() {
        return isLarge(payload);
    }

    boolean isAccepted() {
        return caller == null;
    }

    boolean claim() {
        return claimed.compareAndSet(false, true);
    }

    boolean isClaimed() {
        return claimed.get();
    }

    /** Counts this call among those that no later message may overtake, until {@link #unblockFastPath()}. */
    void blockFastPath(AtomicInteger counter) {
        counter.incrementAndGet();
        blockers.set(counter);
    }

    void unblockFastPath() {
        AtomicInteger counter = blockers.getAndSet(null);
        if (counter != null) {
            counter.decrementAndGet();
        }
    }

    @Override
    void onThrottled() {
        unblockFastPath();
    }
}
