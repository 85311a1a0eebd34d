package dev.grapevine.protocol.health;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.peer.IdleBudget;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoad;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Derives the {@link LinkState} of each peer from pings and outboxes. Publishers, dials, relays and calls all follow
 * that state. It judges connections, and leaves the verdict on members to the failure detector.
 *
 * <p>A link that carries user traffic is pinged every 500 ms, or less often above 50 links. SWIM alone would reach it
 * only once per round of all members. With the default settings, a link is:
 *
 * <ul>
 *   <li>lagging if a ping took more than 0.75 s, three of the last twelve were about 0.2 s late, or {@link LagDetector}
 *       finds that it holds up publishers;
 *   <li>stalled if nothing arrived for 0.75 s after a ping, or there is no connection;
 *   <li>relayed if the peer answers only through a third member;
 *   <li>healthy again 2 to 7 s after the cause has ended. {@link PingTracker} imposes this probation, because a lossy
 *       link is often fast for a moment.
 * </ul>
 *
 * <p>The timeout grows by twice the smallest round trip, but at most by half, because distance is no fault. It also
 * grows, and pings become rarer, while the {@link OverloadDetector} reports an overload. A link is also pinged when its
 * peer dials again or sends a relayed heartbeat, since only that peer may have noticed a stall.
 *
 * <p>The monitor owns a {@link PingTracker} and a {@link LagDetector} per peer, and keeps those of up to
 * {@value #MAX_REMOVED} removed peers whose links were bad. It reads paths from the {@link PeerView}.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A peer without a link is stalled or relayed.
 *   <li>The listener is notified only if a peer's state changes, or whether publishers skip it.
 *   <li>A local pause does not count towards a ping's timeout.
 * </ul>
 */
public final class LinkMonitor {

    /** Outlasts two retransmissions by TCP, and leaves time for a new connection before a probe fails. */
    private static final long MIN_TIMEOUT_NANOS = 750_000_000L;

    private static final long PING_NANOS = 500_000_000L;

    /** Limits a member with many links to 100 pings per second. */
    private static final long PING_NANOS_PER_LINK = 10_000_000L;

    /** Limits repeated pings, and those of links on probation, to about 170 per second. */
    private static final long REPEAT_NANOS_PER_LINK = 6_000_000L;

    private static final int MAX_REMOVED = 64;

    private final Map<Origin, Peer> peers = new LinkedHashMap<>();

    /** A member on a bad link may be declared dead and return many times, and must not hold up the others each time. */
    private final Map<Origin, Peer> removed = new LinkedHashMap<>();

    private final PeerView paths;
    private final OverloadDetector overload;
    private final Consumer<Effect.LinkChanged> listener;
    private final long timeout;

    /** While something is timed, a longer gap between two steps is a local pause. */
    private final long maxGap;

    private long stepNanos;

    /** The time since the start, without local pauses. */
    private long now;

    private long sampledAt;
    private long dueAt = Long.MAX_VALUE;
    private boolean isAwaiting;

    /** The links that were late or had an unanswered ping at the last tick. */
    private int troubled;

    public LinkMonitor(
            PeerView paths,
            OverloadDetector overload,
            Duration probeTimeout,
            long tickNanos,
            long nanos,
            Consumer<Effect.LinkChanged> listener) {
        this.paths = paths;
        this.overload = overload;
        this.timeout = Math.max(MIN_TIMEOUT_NANOS, probeTimeout.toNanos());
        this.maxGap = PingTracker.RETRY_NANOS + tickNanos;
        this.stepNanos = nanos;
        this.sampledAt = nanos;
        this.listener = listener;
    }

    /** Starts a step. */
    public void begin(long nanos) {
        long gap = nanos - stepNanos;
        now += isAwaiting && gap > maxGap ? 0 : gap;
        stepNanos = nanos;
    }

    /** Handles a new connection, and returns its state. A peer that was unhealthy starts on probation. */
    public LinkState linkUp(Member member) {
        Peer peer = peer(member);
        peer.lag.connected();
        peer.pings.connected(now);
        plan(peer);
        report(peer);
        return peer.reported.state();
    }

    private Peer peer(Member member) {
        return peers.computeIfAbsent(member.origin(), origin -> {
            Peer known = removed.remove(origin);
            return known != null ? known : new Peer(member, new PingTracker(timeout, overload, now));
        });
    }

    /** Handles a route that opened or closed, or a missing connection that is still wanted. */
    public void pathChanged(Member member) {
        report(peer(member));
    }

    /** Forgets a peer to which no link is wanted. */
    public void remove(Origin origin) {
        Peer peer = peers.remove(origin);
        if (peer != null && (peer.pings.isLate() || peer.lag.isSkipped())) {
            peer.reported = new Effect.LinkChanged(origin, LinkState.STALLED, false);
            BoundedMaps.put(removed, origin, peer, MAX_REMOVED);
        }
    }

    /** Forgets the peers without a connection or a route, which is normal in partial-view mode. */
    public void removeUnlinked(Predicate<Origin> hasRoute) {
        peers.values().removeIf(peer -> !peer.isLinked() && !hasRoute.test(peer.member.origin()));
    }

    /** Watches an outbound frame. The failure detector's pings count too, and are the only ones on an idle link. */
    public void sent(Effect.Send send) {
        if (send.frame() instanceof MembershipFrame.Ping ping) {
            Peer peer = peers.get(send.to());
            if (peer != null) {
                peer.pings.pinged(ping.sequence(), now);
                plan(peer);
            }
        } else if (send.lane() == Lane.BULK ? !isGreeting(send.frame()) : isUserTraffic(send.frame())) {
            check(send.to());
        }
    }

    /** Every new link carries an inventory. In a large cluster, a ping for each would add a third to a join's frames. */
    private boolean isGreeting(Frame frame) {
        return frame instanceof AntiEntropyFrame.Inventory && peers.size() > IdleBudget.SMALL_MESH;
    }

    private static boolean isUserTraffic(Frame frame) {
        return frame instanceof DisseminationFrame.Pushed
                || frame instanceof CallSegment
                || frame instanceof AntiEntropyFrame.Operations
                || frame instanceof AntiEntropyFrame.AppliedQuery
                || frame instanceof DisseminationFrame.CreditRequest
                || frame instanceof Relayed;
    }

    /** Pings a linked peer soon. */
    public void check(Origin origin) {
        Peer peer = peers.get(origin);
        if (peer != null && peer.pings.use()) {
            plan(peer);
        }
    }

    /** Records that a peer's link is delivering a backlog. */
    public void progressed(Origin from) {
        Peer peer = peers.get(from);
        if (peer != null) {
            peer.pings.progressed(now);
        }
    }

    /** Watches the frames that arrived on a peer's own link. */
    public void received(Origin from, List<Frame> frames) {
        Peer peer = peers.get(from);
        if (peer == null) {
            return;
        }
        peer.pings.heard(now);
        for (int i = 0; i < frames.size(); i++) {
            if (frames.get(i) instanceof MembershipFrame.Ack ack) {
                peer.pings.answered(ack.sequence(), now);
                report(peer);
                planAll();
            }
        }
    }

    /**
     * Records the state of the outboxes.
     *
     * @param isFetching tests whether publishers wait for a peer to fetch retained messages
     * @param hasJustFetched tests whether a peer has just completed that
     */
    public void sample(Input.LinksLoaded sample, Predicate<Origin> isFetching, Predicate<Origin> hasJustFetched) {
        long interval = stepNanos - sampledAt > maxGap ? 0 : stepNanos - sampledAt;
        sampledAt = stepNanos;
        List<LagDetector> waitedFor = new ArrayList<>();
        for (LinkLoad load : sample.links()) {
            Peer peer = peers.get(load.peer());
            if (peer != null) {
                peer.lag.sample(
                        load,
                        load.isFull() || isFetching.test(load.peer()),
                        !peer.isRelayed() && peer.pings.isBroken(now),
                        interval,
                        now);
                if (interval == 0 && hasJustFetched.test(load.peer())) {
                    peer.lag.finishedEarly();
                }
                if (!peer.lag.isSkipped()) {
                    waitedFor.add(peer.lag);
                }
            }
        }
        LagDetector.judge(waitedFor, sample.longestWait() >= LagDetector.GRACE_NANOS, now);
        peers.values().forEach(this::report);
    }

    /** Times out pings, and sends those that are due. */
    public void tick(Consumer<Origin> ping) {
        if (!isAwaiting && now < dueAt) {
            return;
        }
        troubled = 0;
        for (Peer peer : peers.values()) {
            troubled += peer.pings.isLate() || peer.pings.isAwaiting() ? 1 : 0;
        }
        for (Peer peer : peers.values()) {
            if (peer.isLinked()) {
                peer.pings.tick(now);
                report(peer);
                if (untilPing(peer) <= 0) {
                    ping.accept(peer.member.origin());
                }
            }
        }
        planAll();
    }

    private long untilPing(Peer peer) {
        long interval = Math.max(PING_NANOS, (peers.size() * PING_NANOS_PER_LINK) << overload.level());
        return peer.pings.untilPing(interval, (troubled * REPEAT_NANOS_PER_LINK) << overload.level(), now);
    }

    /** Recomputes the next tick, which is also needed when the level of overload has changed. */
    public void planAll() {
        dueAt = Long.MAX_VALUE;
        isAwaiting = false;
        peers.values().forEach(this::plan);
    }

    private void plan(Peer peer) {
        long wait = untilPing(peer);
        if (wait != Long.MAX_VALUE && peer.isLinked()) {
            isAwaiting |= peer.pings.isAwaiting();
            dueAt = Math.min(dueAt, now + (isAwaiting ? Math.min(wait, PingTracker.RETRY_NANOS) : wait));
        }
    }

    /** Returns the nanoseconds until the next tick is needed. */
    public long untilTick() {
        return dueAt - now;
    }

    private void report(Peer peer) {
        LinkState state = peer.state(now);
        if (state != peer.reported.state() || peer.lag.isSkipped() != peer.reported.isSkipped()) {
            peer.reported = new Effect.LinkChanged(peer.member.origin(), state, peer.lag.isSkipped());
            listener.accept(peer.reported);
        }
    }

    /** Returns whether a link is unhealthy or has shown the first signs of it, for decisions that cost little if wrong. */
    public boolean isDoubtful(Origin origin) {
        Peer peer = peers.get(origin);
        return peer == null
                ? removed.containsKey(origin)
                : peer.state(now) != LinkState.HEALTHY || peer.pings.wasSlow(now);
    }

    /** Returns whether a link is healthy, or answers in time again and is only on probation. */
    public boolean isPrompt(Origin origin) {
        Peer peer = peers.get(origin);
        return peer != null
                && peer.isLinked()
                && !peer.pings.isStalled()
                && peer.pings.isPrompt(now)
                && !peer.lag.isLagging(now);
    }

    public boolean isSkipped(Origin origin) {
        Peer peer = peers.get(origin);
        return peer != null && peer.lag.isSkipped();
    }

    /** Returns whether a peer's own link is slow or paused, rather than healthy or beyond hope. */
    public boolean mayCatchUp(Origin origin) {
        Peer peer = peers.get(origin);
        return peer != null
                && isDoubtful(origin)
                && !peer.isRelayed()
                && !peer.pings.stallsRepeatedly()
                && !peer.lag.isSilent();
    }

    public List<LinkStatus> statuses(ToLongFunction<Origin> backlog) {
        return peers.values().stream()
                .map(peer -> new LinkStatus(
                        peer.member,
                        peer.state(now),
                        peer.pings.roundTrip(),
                        backlog.applyAsLong(peer.member.origin())))
                .toList();
    }

    private final class Peer {
        private final Member member;
        private final PingTracker pings;
        private final LagDetector lag = new LagDetector();
        private Effect.LinkChanged reported;

        Peer(Member member, PingTracker pings) {
            this.member = member;
            this.pings = pings;
            this.reported = new Effect.LinkChanged(member.origin(), LinkState.HEALTHY, false);
        }

        boolean isLinked() {
            return paths.isLinked(member.origin());
        }

        boolean isRelayed() {
            return paths.isRelayed(member.origin());
        }

        LinkState state(long now) {
            if (!isLinked() || pings.isStalled()) {
                return isRelayed() ? LinkState.RELAYED : LinkState.STALLED;
            }
            return pings.isLate() || lag.isLagging(now) ? LinkState.LAGGING : LinkState.HEALTHY;
        }
    }
}
