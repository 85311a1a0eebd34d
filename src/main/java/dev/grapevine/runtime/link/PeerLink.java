package dev.grapevine.runtime.link;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoad;
import dev.grapevine.transport.Link;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** An open link with one outbox per lane. Confined to the event loop. */
final class PeerLink {

    /** A full control outbox drops its oldest frames. The others drop new frames, which are repaired later. */
    private static final long CONTROL_BYTES = 1 << 20;

    private static final long CRITICAL_BYTES = 4 << 20;
    private static final long DATA_BYTES = 4 << 20;
    private static final long BULK_BYTES = 8 << 20;

    private final Link link;
    private final Outbox control;
    private final Outbox critical;
    private final Outbox data;
    private final Outbox bulk;
    private final Sinks.Empty<Void> firstReceived = Sinks.unsafe().empty();

    /** Whether publishers do not wait for the peer. */
    boolean isSkipped;

    /** Whether quiet topics overtake the backlog on all lanes. */
    boolean isUnhealthy;

    /** Whether the connection is to be replaced. */
    boolean isStalled;

    /** Whether frames were added since the last flush. */
    boolean isDirty;

    PeerLink(Link link, int maxBatchBytes, Runnable onDrained) {
        this.link = link;
        this.control = new Outbox(maxBatchBytes, CONTROL_BYTES, true, onDrained);
        this.critical = new Outbox(maxBatchBytes, CRITICAL_BYTES, false, onDrained);
        this.data = new Outbox(maxBatchBytes, DATA_BYTES, false, onDrained);
        this.bulk = new Outbox(maxBatchBytes, BULK_BYTES, false, onDrained);
    }

    Origin origin() {
        return link.remote().member().origin();
    }

    boolean dialled() {
        return link.dialled();
    }

    Link link() {
        return link;
    }

    Input linkUp(@Nullable Address dialled) {
        return new Input.LinkUp(link.remote().member(), dialled, link.remote().version());
    }

    Outbox outbox(Lane lane) {
        return switch (lane) {
            case CONTROL -> control;
            case CRITICAL -> critical;
            case DATA -> data;
            case BULK -> bulk;
        };
    }

    void flush() {
        isDirty = false;
        control.flush();
        critical.flush();
        data.flush();
        bulk.flush();
    }

    long queuedBytes() {
        return control.bytes() + critical.bytes() + data.bytes() + bulk.bytes();
    }

    /** The pings and heartbeats that pile up on a stalled link are not worth waiting for. */
    boolean isDrained() {
        return queuedBytes() == (isStalled ? control.bytes() : 0);
    }

    boolean isFull() {
        return data.isFull() || critical.isFull();
    }

    LinkLoad load() {
        long sent = critical.sentBytes() + data.sentBytes() + bulk.sentBytes();
        return new LinkLoad(origin(), isFull(), data.dips() + critical.dips(), sent, link.busyNanos());
    }

    /** Moves the queued frames to another link to the same peer. */
    void moveTo(PeerLink next) {
        next.isSkipped = isSkipped;
        next.isUnhealthy = isUnhealthy;
        for (Lane lane : Lane.values()) {
            outbox(lane).moveTo(next.outbox(lane));
        }
    }

    void closeOutboxes() {
        control.close();
        critical.close();
        data.close();
        bulk.close();
    }

    /**
     * Completes when the peer has adopted this link, or when the link closes. A peer sends a frame as soon as it adopts
     * a link.
     */
    Mono<Void> inUse() {
        return Mono.firstWithSignal(firstReceived.asMono(), link.onClose().then());
    }

    /**
     * Returns the inputs received from the peer until the link closes. Subscribing also starts sending on all lanes.
     */
    Flux<Input> traffic() {
        Sinks.Many<Input> progress = Sinks.unsafe().many().multicast().directBestEffort();
        link.onProgress(() -> progress.tryEmitNext(new Input.LinkProgressed(origin())));
        Flux<Input> received = link.receive().map(frames -> {
            firstReceived.tryEmitEmpty();
            return new Input.Received(origin(), frames);
        });
        Mono<Input> sending = Flux.fromArray(Lane.values())
                .flatMap(lane -> link.send(lane, outbox(lane)))
                .then(Mono.empty());
        return Flux.merge(received.doOnComplete(progress::tryEmitComplete), sending, progress.asFlux());
    }
}
