package dev.grapevine.runtime.link;

import dev.grapevine.internal.Invariants;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineObserver.DropReason;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.overlay.LinkChoice;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoad;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.PublishCapacity;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.runtime.ingress.AdmissionController;
import dev.grapevine.topic.Priority;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Tracks the open links of a node, one per peer regardless of which side dialled. Confined to the event loop.
 *
 * <p>When two members dial each other simultaneously, both keep the connection dialled by the member with the smaller
 * id. The other connection is closed shortly after both have switched, so that its in-flight frames still arrive and
 * neither side sees it close before it knows of the replacement.
 */
public final class PeerLinks implements AdmissionController.Room {

    private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);

    /**
     * The outbox capacity for local writes. A write is applied before its caller is subject to backpressure, so this is
     * how much all callers together may have in flight before a write's frame is dropped. A peer that cannot take this
     * much in a second is lagging anyway.
     */
    static final long WRITE_BYTES = 16 << 20;

    private static final Duration REPLACED_GRACE = Duration.ofSeconds(1);

    private final MemberId self;
    private final LinkLimits limits;
    private final Scheduler scheduler;
    private final GrapevineObserver observer;
    private final TreeMap<Origin, PeerLink> links = new TreeMap<>();

    /** Replaced links that are still open, newest first. One is reinstated if its peer's current link fails. */
    private final Deque<PeerLink> replaced = new ArrayDeque<>();

    private final List<PeerLink> dirty = new ArrayList<>();
    private boolean isCorked;

    /** False if no peer is skipped or has a full outbox, which saves each step a visit to all links. */
    private boolean mayBeLoaded;

    /** False if the outboxes were empty at the last report and after each flush since. */
    private boolean mayHaveQueued;

    private final LongSupplier nanos;
    private final Map<Lane, Long> reportedBytes = new EnumMap<>(Lane.class);
    private Outbox.@Nullable SizedFrame lastSent;
    private Runnable onDrained = () -> {};
    private @Nullable PublishCapacity core;

    /**
     * Creates an instance without links.
     *
     * @param nanos the monotonic clock, in nanoseconds
     */
    public PeerLinks(
            MemberId self, LinkLimits limits, Scheduler scheduler, LongSupplier nanos, GrapevineObserver observer) {
        this.self = self;
        this.limits = limits;
        this.scheduler = scheduler;
        this.nanos = nanos;
        this.observer = observer;
    }

    public void onDrained(Runnable callback) {
        this.onDrained = callback;
    }

    /** Sets the core's view of the capacity for publishing. */
    public void setPublishCapacity(PublishCapacity publishRoom) {
        this.core = publishRoom;
    }

    /**
     * Returns whether a new connection to a peer would be kept.
     *
     * @param peer the peer
     * @param dialled whether this side opens the new connection
     * @return false if an existing link takes precedence
     */
    boolean wants(Origin peer, boolean dialled) {
        PeerLink existing = links.get(peer);
        return existing == null
                || (dialled && existing.isStalled)
                || LinkChoice.replaces(existing.dialled(), dialled, self, peer.id());
    }

    /**
     * Returns the lifecycle of a link as inputs for the core: link up, received frames, link down.
     *
     * @param link a new link
     * @param dialled the dialled address, or null for an inbound link
     * @return the inputs; no link-up is emitted if an existing link takes precedence
     */
    public Flux<Input> session(Link link, @Nullable Address dialled) {
        return session(link, dialled, origin -> wants(origin, link.dialled()));
    }

    /**
     * Like {@link #session}, for a link that replaces one dialled by this side. Empty unless the peer's current link
     * was dialled by this side, or would be replaced by any link that this side dials.
     */
    public Flux<Input> renewal(Link link) {
        return session(link, null, origin -> {
            PeerLink existing = links.get(origin);
            return existing != null && (existing.dialled() || wants(origin, true));
        });
    }

    private Flux<Input> session(Link link, @Nullable Address dialled, Predicate<Origin> isWanted) {
        return Flux.defer(() -> {
            Origin origin = link.remote().member().origin();
            PeerLink existing = links.get(origin);
            PeerLink peer = new PeerLink(link, limits.maxBatchBytes(), () -> onDrained.run());
            Flux<Input> inputs = traffic(peer)
                    .concatWith(Mono.defer(link::onClose).flatMap(cause -> Mono.justOrEmpty(ended(peer, cause))));
            if (isWanted.test(origin)) {
                Mono<Input> retired = replace(origin, peer);
                return inputs.startWith(peer.linkUp(dialled)).mergeWith(retired);
            }
            if (existing != null && !link.dialled()) { // the peer uses it until it learns of the link that is kept
                return inputs.mergeWith(retire(peer, existing));
            }
            link.close();
            return Flux.empty();
        });
    }

    /** Closes a link that violates the transport's contract, instead of failing the node's pipeline. */
    private Flux<Input> traffic(PeerLink peer) {
        return peer.traffic().onErrorResume(error -> {
            log.warn(
                    "Closing the link to {}: the transport violated its contract by signalling an error",
                    peer.origin(),
                    error);
            close(peer);
            return Flux.empty();
        });
    }

    private Mono<Input> replace(Origin origin, PeerLink peer) {
        PeerLink old = links.put(origin, peer);
        observer.linksChanged(links.size());
        if (old == null) {
            return Mono.empty();
        }
        if (old.isStalled) {
            log.debug("Replaced the stalled connection to {}", origin);
        }
        old.moveTo(peer);
        mayHaveQueued = true;
        return retire(old, peer);
    }

    /**
     * Closes a replaced link after a grace period. If this side dialled the new link, the period starts when the peer
     * has adopted it: a slow peer could otherwise see the old link close first and consider this member lost.
     */
    private Mono<Input> retire(PeerLink old, PeerLink next) {
        replaced.addFirst(old);
        Mono<Void> adopted = next.dialled() ? next.inUse() : Mono.empty();
        return adopted.then(Mono.delay(REPLACED_GRACE, scheduler))
                .filter(tick -> replaced.remove(old))
                .doOnNext(tick -> close(old))
                .then(Mono.empty());
    }

    /** Returns the core's input for a closed connection, or null if it was not the peer's current link. */
    private @Nullable Input ended(PeerLink peer, LinkLoss cause) {
        Origin origin = peer.origin();
        peer.closeOutboxes();
        replaced.remove(peer);
        if (!links.remove(origin, peer)) {
            return null;
        }
        for (PeerLink other : replaced) {
            if (other.origin().equals(origin) && cause != LinkLoss.LOCAL) { // LOCAL: this side wants no link
                replaced.remove(other);
                links.put(origin, other);
                other.isSkipped = peer.isSkipped;
                other.isStalled = false;
                return other.linkUp(null); // frames in flight may have been lost
            }
        }
        observer.linksChanged(links.size());
        onDrained.run(); // a disconnected peer applies no backpressure
        return new Input.LinkDown(origin, cause);
    }

    private static void close(PeerLink peer) {
        peer.closeOutboxes();
        peer.link().close();
    }

    /** Closes the link to a peer, if there is one. */
    public void close(Origin origin) {
        @Nullable PeerLink peer = links.get(origin);
        if (peer != null) {
            close(peer);
        }
    }

    /** Adds a frame to a peer's outbox; {@link #flush()} sends it. */
    public void send(Origin to, Lane lane, Frame frame) {
        PeerLink peer = links.get(to);
        if (peer == null || peer.outbox(lane).isClosed()) {
            observer.framesDropped(DropReason.NO_LINK, lane, 1);
            return;
        }
        Outbox outbox = peer.outbox(lane);
        Outbox.SizedFrame measured = measured(frame);
        String source = peer.isSkipped && isPushed(lane) ? sheddable(to, frame) : null;
        if (source != null && outbox.sheds(source, measured.size())) {
            observer.framesDropped(DropReason.LAGGING, lane, 1);
            return;
        }
        int dropped = isOwnWrite(lane, frame) ? outbox.offer(measured, WRITE_BYTES) : outbox.offer(measured);
        if (dropped > 0) {
            observer.framesDropped(DropReason.OUTBOX_FULL, lane, dropped);
        }
        if (lane == Lane.BULK || peer.isUnhealthy) {
            outbox.expedite(measured);
        }
        mayBeLoaded |= outbox.isFull();
        if (!peer.isDirty) {
            peer.isDirty = true;
            dirty.add(peer);
        }
    }

    /** Returns whether the lane carries frames that the peer has not requested. */
    private static boolean isPushed(Lane lane) {
        return lane == Lane.DATA || lane == Lane.CRITICAL;
    }

    /** Returns the topic or store of a payload that the peer can recover through digests and anti-entropy, or null. */
    private @Nullable String sheddable(Origin to, Frame frame) {
        if (frame instanceof Relayed relayed) {
            return sheddable(to, relayed.frame());
        } else if (frame instanceof DisseminationFrame.Pushed pushed) {
            return pushed.topic();
        } else if (frame instanceof AntiEntropyFrame.Operations operations) {
            return operations.store();
        }
        return frame instanceof EpidemicFrame ? "" : null;
    }

    /**
     * Returns whether the frame carries a local write, for which a caller is waiting, or a small forwarded one. Repairs
     * use the bulk lane, and rumors have their own frame types.
     */
    private static boolean isOwnWrite(Lane lane, Frame frame) {
        return lane == Lane.DATA && frame instanceof AntiEntropyFrame.Operations;
    }

    /** Applies the core's verdict on a link. */
    public void changed(Effect.LinkChanged change) {
        PeerLink peer = links.get(change.peer());
        if (peer != null) {
            peer.isSkipped = change.isSkipped();
            mayBeLoaded |= peer.isSkipped;
            peer.isUnhealthy = change.state() != LinkState.HEALTHY;
            peer.isStalled = change.isStalled();
        }
    }

    public List<LinkLoad> loads() {
        return links.values().stream().map(PeerLink::load).toList();
    }

    public long queuedBytes(Origin origin) {
        PeerLink peer = links.get(origin);
        return peer == null ? 0 : peer.queuedBytes();
    }

    /** Caches the size of the last frame, because the same frame is often sent to every peer in turn. */
    private Outbox.SizedFrame measured(Frame frame) {
        if (lastSent == null || lastSent.frame() != frame) {
            lastSent = Outbox.SizedFrame.of(frame);
        }
        return lastSent;
    }

    /**
     * Sends the frames queued by the last step, as far as the peers have requested them.
     *
     * @return whether any frame was queued
     */
    public boolean flush() {
        boolean any = !dirty.isEmpty();
        if (isCorked || !any) {
            return any;
        }
        for (int i = 0; i < dirty.size(); i++) {
            PeerLink peer = dirty.get(i);
            peer.flush();
            mayHaveQueued |= peer.queuedBytes() > 0;
        }
        dirty.clear();
        lastSent = null;
        return true;
    }

    /** Sends the frames of several steps together, which saves a socket write and a wake-up of each peer. */
    public void corked(Runnable steps) {
        isCorked = true;
        try {
            steps.run();
        } finally {
            isCorked = false;
            flush();
        }
    }

    /**
     * Returns whether there is capacity for publishing. Lagging peers are ignored.
     *
     * @param priority the priority of the message
     * @param isLarge whether it is a large message
     * @return false while a peer's outbox for this priority is at its high-water mark or, for a large message, while a
     *     peer still has much of the earlier ones to fetch
     */
    @Override
    public boolean isThere(Priority priority, boolean isLarge) {
        if (isLarge && core != null && !core.hasRoomForLarge(nanos.getAsLong())) {
            return false;
        } else if (!isLoaded()) {
            return true;
        }
        Lane lane = priority == Priority.CRITICAL ? Lane.CRITICAL : Lane.DATA;
        for (PeerLink peer : links.values()) {
            if (!peer.isSkipped && peer.outbox(lane).isFull()) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean isForBurst() {
        for (PeerLink peer : links.values()) {
            if (!peer.isSkipped && !peer.outbox(Lane.DATA).isNearlyEmpty()) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether publishers wait for an outbox or skip one, so that the core needs the {@link #loads}. */
    public boolean isLoaded() {
        mayBeLoaded = mayBeLoaded && links.values().stream().anyMatch(peer -> peer.isSkipped || peer.isFull());
        return mayBeLoaded;
    }

    @Override
    public boolean awaitsOnlyReceiver(PublishFlow flow) {
        Lane lane = StreamName.isCritical(flow.stream()) ? Lane.CRITICAL : Lane.DATA;
        return flow.bulk()
                && core != null
                && core.awaitsOnlyReceiver(
                        flow.stream(),
                        origin -> {
                            PeerLink peer = links.get(origin);
                            return peer != null
                                    && peer.isSkipped
                                    && !peer.outbox(lane).isNearlyEmpty();
                        },
                        nanos.getAsLong());
    }

    @Override
    public boolean isForStream(String stream) {
        return core == null || core.mayPublish(stream);
    }

    @Override
    public long credit(PublishFlow flow) {
        return core == null ? Long.MAX_VALUE : core.credit(flow);
    }

    @Override
    public @Nullable String exhaustedPattern(PublishFlow flow) {
        return core == null ? null : core.exhaustedPattern(flow);
    }

    /** Reports the queued bytes of each lane to the observer, if they have changed. */
    public void reportQueuedBytes() {
        if (!mayHaveQueued && dirty.isEmpty()) {
            assert Invariants.UNCHECKED || links.values().stream().allMatch(peer -> peer.queuedBytes() == 0);
            return;
        }
        mayHaveQueued = false;
        for (Lane lane : Lane.values()) {
            long bytes = 0;
            for (PeerLink peer : links.values()) {
                bytes += peer.outbox(lane).bytes();
            }
            mayHaveQueued |= bytes > 0;
            @Nullable Long before = reportedBytes.put(lane, bytes);
            if (bytes != (before == null ? 0 : before)) {
                observer.outboxChanged(lane, bytes);
            }
        }
    }

    /** Returns whether all peers, except lagging ones, have fetched the large messages announced to them. */
    public boolean isFetched() {
        return core == null || core.isLargeFetched(nanos.getAsLong());
    }

    /** Returns whether the peers have fetched what their new subscribers are owed of muted streams. */
    public boolean isCaughtUp() {
        return core == null || core.isCaughtUp(nanos.getAsLong());
    }

    public boolean isDrained() {
        return links.values().stream().allMatch(PeerLink::isDrained);
    }

    public int size() {
        return links.size();
    }
}
