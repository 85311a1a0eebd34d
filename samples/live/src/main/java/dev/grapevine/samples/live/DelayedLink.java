package dev.grapevine.samples.live;

import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.Link;
import dev.grapevine.wire.Hello;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** A link that simulates a congested network: while it is slow, it delays everything in both directions. */
final class DelayedLink implements Link {

    /** A round trip then exceeds the 750 ms after which a link is lagging. */
    static final Duration DELAY = Duration.ofMillis(450);

    /** Further batches wait in the sender's outbox. */
    private static final int MAX_BATCHES_IN_FLIGHT = 64;

    private final Link delegate;
    private final BooleanSupplier slow;
    private final Scheduler scheduler;

    /** The scheduler is the transport's, on which a link must emit. */
    DelayedLink(Link delegate, BooleanSupplier slow, Scheduler scheduler) {
        this.delegate = delegate;
        this.slow = slow;
        this.scheduler = scheduler;
    }

    @Override
    public Flux<List<Frame>> receive() {
        return delayed(delegate.receive());
    }

    @Override
    public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
        return delegate.send(lane, delayed(batches));
    }

    /** Keeps the order, also when the delay ends. */
    private Flux<List<Frame>> delayed(Flux<List<Frame>> batches) {
        return batches.flatMapSequential(
                batch -> slow.getAsBoolean() ? Mono.just(batch).delayElement(DELAY, scheduler) : Mono.just(batch),
                MAX_BATCHES_IN_FLIGHT);
    }

    @Override
    public long busyNanos() {
        return delegate.busyNanos();
    }

    @Override
    public Hello remote() {
        return delegate.remote();
    }

    @Override
    public boolean dialled() {
        return delegate.dialled();
    }

    @Override
    public Mono<LinkLoss> onClose() {
        return delegate.onClose();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
