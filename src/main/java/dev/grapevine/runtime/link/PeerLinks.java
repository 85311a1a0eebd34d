package dev.grapevine.runtime.link;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineObserver.DropReason;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.overlay.LinkChoice;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.protocol.step.PublishRoom;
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
 * The open links of a node, one a peer whoever dialled. Confined to the node's thread.
 *
 * <p>When two members dial each other at the same time, both keep the connection that the member with the smaller id
 * dialled. The other one is closed a moment after both use that, so that what is under way on it still arrives, and neither sees
 * it end before it knows of the one that stays.
 */
public final class PeerLinks implements AdmissionController.Room {

    private static final Logger log = LoggerFactory.getLogger(PeerLinks.class);

    /**
     * For how long one full outbox may hold up this node's publishers. After that the peer counts as lagging until the outbox
     * is empty: it no longer holds up anybody, and no payloads are put into its outbox, only digests, by which it finds out
     * what to pull.
     */
    public static final Duration LAG_GRACE = Duration.ofSeconds(1);

    /**
     * Until so much waits in an outbox, it takes writes of this node's own. A write is carried out before its caller waits, so
     * this is what all callers may have under way before a write is dropped. A peer that does not take so much in a second
     * lags anyway.
     */
    static final long WRITE_BYTES = 16 << 20;

    private static final Duration REPLACED_GRACE = Duration.ofSeconds(1);

    private final MemberId self;
    private final LinkLimits limits;
    private final Scheduler scheduler;
    private final GrapevineObserver observer;
    private final TreeMap<Origin, PeerLink> links = new TreeMap<>();

    /** What is still open beside the link of its peer, the latest first: should that one break off, it is the link again. */
    private final Deque<PeerLink> replaced = new ArrayDeque<>();

    private final List<PeerLink> dirty = new ArrayList<>();
    private final LongSupplier nanos;
    private final Map<Lane, Long> reportedBytes = new EnumMap<>(Lane.class);
    private Outbox.@Nullable SizedFrame lastSent;
    private Runnable onDrained = () -> {};
    private @Nullable PublishRoom core;

    /**
     * No links.
     *
     * @param nanos the time in nanoseconds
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

    /** Whom to ask what the node takes. */
    public void consult(PublishRoom publishRoom) {
        this.core = publishRoom;
    }

    /**
     * Whether a connection to a peer would be kept.
     *
     * @param peer the peer
     * @param dialled whether this side opens the new connection
     * @return false if there is a link already that stays
     */
    boolean wants(Origin peer, boolean dialled) {
        PeerLink existing = links.get(peer);
        return existing == null || LinkChoice.replaces(existing.dialled(), dialled, self, peer.id());
    }

    /**
     * The life of a link as inputs of the core: up, what is received, down.
     *
     * @param link a new link
     * @param dialled the address that was dialled for it, or null if the peer did
     * @return empty if the pair has a link that stays
     */
    public Flux<Input> session(Link link, @Nullable Address dialled) {
        return session(link, dialled, origin -> wants(origin, link.dialled()));
    }

    /**
     * As {@link #session}, of a link that is to replace one that this side has dialled: empty if there is none, nor one that
     * would give way to any that this side dials.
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
            if (existing != null && !link.dialled()) { // the peer uses it until it hears of the one that stays
                return inputs.mergeWith(retire(peer, existing));
            }
            link.close();
            return Flux.empty();
        });
    }

    /** A link that breaks the transport's contract ends; it does not take the node with it. */
    private Flux<Input> traffic(PeerLink peer) {
        return peer.traffic().onErrorResume(error -> {
            log.warn("The link to {} failed in a way that no transport should; it is closed", peer.origin(), error);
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
        old.moveTo(peer);
        return retire(old, peer);
    }

    /**
     * Closes a link whose peer has another. Who dialled that one has it first: a peer that is slow could see the old one end
     * before, and take this member for lost.
     */
    private Mono<Input> retire(PeerLink old, PeerLink next) {
        replaced.addFirst(old);
        Mono<Void> adopted = next.dialled() ? next.inUse() : Mono.empty();
        return adopted.then(Mono.delay(REPLACED_GRACE, scheduler))
                .filter(tick -> replaced.remove(old))
                .doOnNext(tick -> close(old))
                .then(Mono.empty());
    }

    /** What the end of a connection is to the core: nothing if it was not the link. */
    private @Nullable Input ended(PeerLink peer, LinkLoss cause) {
        Origin origin = peer.origin();
        peer.closeOutboxes();
        replaced.remove(peer);
        if (!links.remove(origin, peer)) {
            return null;
        }
        for (PeerLink other : replaced) {
            if (other.origin().equals(origin) && cause != LinkLoss.LOCAL) { // else this side wants no link
                replaced.remove(other);
                links.put(origin, other);
                return other.linkUp(null); // what was on its way may be lost
            }
        }
        observer.linksChanged(links.size());
        onDrained.run(); // a peer that is gone holds up no publisher
        return new Input.LinkDown(origin, cause);
    }

    private static void close(PeerLink peer) {
        peer.closeOutboxes();
        peer.link().close();
    }

    /** Closes the link of a peer, if there is one. */
    public void close(Origin origin) {
        @Nullable PeerLink peer = links.get(origin);
        if (peer != null) {
            close(peer);
        }
    }

    /** Puts a frame into a peer's outbox; {@link #flush()} sends it. */
    public void send(Origin to, Lane lane, Frame frame) {
        PeerLink peer = links.get(to);
        if (peer == null) {
            observer.framesDropped(DropReason.NO_LINK, lane, 1);
            return;
        }
        Outbox outbox = peer.outbox(lane);
        if (isPushed(lane) && isPayload(frame) && isLagging(outbox)) {
            observer.framesDropped(DropReason.LAGGING, lane, 1);
            return;
        }
        Outbox.SizedFrame measured = measured(frame);
        int dropped = isOwnWrite(lane, frame) ? outbox.offer(measured, WRITE_BYTES) : outbox.offer(measured);
        if (dropped > 0) {
            observer.framesDropped(DropReason.OUTBOX_FULL, lane, dropped);
        }
        dirty.add(peer);
    }

    /** Whether a peer is sent what travels there without having asked for it. */
    private static boolean isPushed(Lane lane) {
        return lane == Lane.DATA || lane == Lane.CRITICAL;
    }

    /** Whether a peer finds out later what it misses without it, by digests and anti-entropy. */
    private static boolean isPayload(Frame frame) {
        return frame instanceof DisseminationFrame.Pushed
                || frame instanceof AntiEntropyFrame.Operations
                || frame instanceof EpidemicFrame;
    }

    /** Whether a user of this node waits for it: what repairs others goes on the bulk lane, and rumors are frames of their own. */
    private static boolean isOwnWrite(Lane lane, Frame frame) {
        return lane == Lane.DATA && frame instanceof AntiEntropyFrame.Operations;
    }

    private boolean isLagging(Outbox outbox) {
        return outbox.isLagging(nanos.getAsLong(), LAG_GRACE.toNanos());
    }

    /** The same frame often goes to every peer, one after the other: it is measured once. */
    private Outbox.SizedFrame measured(Frame frame) {
        if (lastSent == null || lastSent.frame() != frame) {
            lastSent = Outbox.SizedFrame.of(frame);
        }
        return lastSent;
    }

    /**
     * Sends what the last step put into outboxes, as far as the peers have granted it.
     *
     * @return whether there was anything
     */
    public boolean flush() {
        boolean any = !dirty.isEmpty();
        for (int i = 0; i < dirty.size(); i++) {
            dirty.get(i).flush();
        }
        dirty.clear();
        lastSent = null;
        return any;
    }

    /**
     * Whether publishers may go on.
     *
     * @param priority what they publish
     * @param isLarge whether it is a large message
     * @return false while the outbox for it of a peer that is not lagging is above the high-water mark, or for a large
     *     message while such a peer has much to fetch
     */
    @Override
    public boolean isThere(Priority priority, boolean isLarge) {
        if (isLarge && core != null && !core.hasRoomForLarge(nanos.getAsLong())) {
            return false;
        }
        Lane lane = priority == Priority.CRITICAL ? Lane.CRITICAL : Lane.DATA;
        boolean hasCapacity = true;
        for (PeerLink peer : links.values()) {
            Outbox outbox = peer.outbox(lane);
            hasCapacity &= isLagging(outbox) || !outbox.isFull();
        }
        return hasCapacity;
    }

    /** Whether a peer holds up publishers or, as soon as it lags, will not. */
    public boolean isAnyFull() {
        for (PeerLink peer : links.values()) { // asked after every step, so without what a stream allocates
            if (peer.outbox(Lane.DATA).isFull() || peer.outbox(Lane.CRITICAL).isFull()) {
                return true;
            }
        }
        return false;
    }

    @Override
    public boolean isForStream(String stream) {
        return core == null || core.mayPublish(stream);
    }

    @Override
    public long credit(PublishFlow flow) {
        return core == null ? Long.MAX_VALUE : core.credit(flow);
    }

    /** Tells the observer how much waits, if that has changed since it was told. */
    public void tellBytes() {
        for (Lane lane : Lane.values()) {
            long bytes = 0;
            for (PeerLink peer : links.values()) {
                bytes += peer.outbox(lane).bytes();
            }
            @Nullable Long before = reportedBytes.put(lane, bytes);
            if (bytes != (before == null ? 0 : before)) {
                observer.outboxChanged(lane, bytes);
            }
        }
    }

    /** Whether the peers have fetched the large messages that they were told of. */
    public boolean isFetched() {
        return core == null || core.isLargeFetched(nanos.getAsLong());
    }

    public boolean isDrained() {
        return links.values().stream().allMatch(PeerLink::isDrained);
    }

    int size() {
        return links.size();
    }
}
