package dev.grapevine.protocol;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.step.Capability;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.topics.DisseminationCore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Routes topic traffic to present members that this node cannot link to, for example because of a firewall or NAT. In a
 * full mesh every publisher sends directly to every member, so two such members would never receive each other's
 * messages. A route goes through a peer that is linked to both, and counts as a link for topics only. Candidate relays
 * are tried in turn.
 *
 * <p>In partial-view mode messages are forwarded anyway, so no routes are used.
 */
final class RelayRouter {

    /** The time to wait for a direct link before trying a relay. */
    private static final long LINK_GRACE_NANOS = 3_000_000_000L;

    /** The interval at which each end of a route sends a heartbeat. */
    private static final long HEARTBEAT_NANOS = 1_000_000_000L;

    /** The silence after which a route counts as closed. */
    private static final long ROUTE_TIMEOUT_NANOS = 5_000_000_000L;

    /** The number of failed attempts after which the retry interval grows by another heartbeat interval. */
    private static final int QUICK_TRIES = 8;

    /** The maximum retry interval. */
    private static final long MAX_RETRY_NANOS = 30_000_000_000L;

    private final Origin self;
    private final String zone;
    private final Set<Origin> linked;
    private final DisseminationCore topics;
    private final PeerCapabilities capabilities;

    /** The zones of the linked peers that have one. */
    private final Map<Origin, String> zones = new HashMap<>();

    private final TreeMap<Origin, Route> routes = new TreeMap<>();

    /**
     * Creates a router without routes.
     *
     * @param self the local member
     * @param linked a live view of the linked peers
     * @param topics is notified of opened and closed routes as if they were links
     */
    RelayRouter(Member self, Set<Origin> linked, DisseminationCore topics, PeerCapabilities capabilities) {
        this.self = self.origin();
        this.zone = self.zone();
        this.linked = linked;
        this.topics = topics;
        this.capabilities = capabilities;
    }

    /** Makes a linked peer of another zone a candidate relay, once it is known to support that. */
    void updateZone(Origin peer) {
        String there = zones.get(peer);
        if (there != null && !zone.isEmpty() && !there.equals(zone) && capabilities.supports(peer, Capability.RELAY)) {
            topics.otherZone(peer, there);
        }
    }

    /** Removes the route to a peer whose new direct link has replaced it. */
    void linkUp(Member peer) {
        routes.remove(peer.origin());
        if (!peer.zone().isEmpty()) {
            zones.put(peer.origin(), peer.zone());
            updateZone(peer.origin());
        }
    }

    /** Closes the routes that went through a lost link. */
    void linkDown(Origin peer, Time now, Effects out) {

        zones.remove(peer);
        for (Map.Entry<Origin, Route> each : routes.entrySet()) {
            if (peer.equals(each.getValue().via)) {
                close(each.getKey(), each.getValue(), now, out);
            }
        }
    }

    /** Removes the route to a member that left the view. */
    void memberGone(Origin member, Time now, Effects out) {
        Route route = routes.remove(member);
        if (route != null) {
            close(member, route, now, out);
        }
    }

    /**
     * Maintains a route to every present member without a link.
     *
     * @param present the members to reach; empty in partial-view mode
     * @return the members that are currently reached through a relay
     */
    List<Member> tick(Map<Origin, Member> present, Time now, Effects out) {
        if (routes.isEmpty() && linked.size() >= present.size() - 1) {
            return List.of();
        }
        List<Origin> gone = routes.keySet().stream()
                .filter(member -> !present.containsKey(member))
                .toList();
        gone.forEach(member -> memberGone(member, now, out));
        for (Origin member : present.keySet()) {
            if (!member.equals(self) && !linked.contains(member)) {
                heartbeat(member, routes.computeIfAbsent(member, unlinked -> new Route(now.nanos())), now, out);
            }
        }
        return present.values().stream()
                .filter(member -> isOpen(member.origin()))
                .toList();
    }

    private boolean isOpen(Origin member) {
        Route route = routes.get(member);
        return route != null && route.isOpen;
    }

    private void heartbeat(Origin member, Route route, Time now, Effects out) {
        if (route.isOpen && now.nanos() - route.heardAt >= ROUTE_TIMEOUT_NANOS) {
            close(member, route, now, out);
        }
        if (now.nanos() - route.nextHeartbeat < 0) {
            return;
        }
        if (!route.isOpen) {
            route.via = next(member, route);
        }
        if (route.via != null) {
            out.add(relayed(route.via, member, Lane.CONTROL, new DisseminationFrame.StreamDigest(List.of())));
        }
        long slower = route.isOpen ? 1 : Math.max(1, route.tries / QUICK_TRIES);
        route.nextHeartbeat = now.nanos() + Math.min(MAX_RETRY_NANOS, slower * HEARTBEAT_NANOS);
    }

    private @Nullable Origin next(Origin member, Route route) {
        List<Origin> all = linked.stream()
                .filter(peer -> capabilities.supports(peer, Capability.RELAY))
                .toList();
        if (all.isEmpty()) {
            return null;
        }

        // Both ends start with the same relay.
        int first = Math.floorMod(self.hashCode() + member.hashCode(), all.size());
        return all.get((first + route.tries++) % all.size());
    }

    private void close(Origin member, Route route, Time now, Effects out) {
        if (route.isOpen) {
            route.isOpen = false;
            route.tries = 0;
            route.nextHeartbeat = now.nanos();
            topics.linkDown(member, now, out);
            capabilities.remove(member);
        }
    }

    /** Forwards a frame as the relay, or processes one that was relayed to this node. */
    void receive(Origin from, Relayed relayed, Map<Origin, Member> present, Time now, Effects out) {
        Origin sender = relayed.sender();
        if (from.equals(sender)) {
            forward(relayed, out);
            if (relayed.to().contains(self)) {
                topics.receive(sender, relayed.frame(), now, out);
            }
        } else if (linked.contains(sender) && isCrossZoneRelay(sender, from)) {
            topics.receive(sender, relayed.frame(), now, out);
        } else if (!present.containsKey(sender) || linked.contains(sender)) {
            out.add(new Effect.Rejected(
                    RejectReason.FORGED_ORIGIN,
                    from,
                    "relayed frame from an unknown or directly linked sender: " + sender));
        } else {
            Route route = routes.computeIfAbsent(sender, unlinked -> new Route(now.nanos()));
            route.heardAt = now.nanos();
            if (!route.isOpen) {
                route.isOpen = true;
                route.via = from;
                capabilities.negotiate(sender, relayed.version());
                route.nextHeartbeat = now.nanos();
                heartbeat(sender, route, now, out);
                topics.linkUp(sender, now, out);
            }
            topics.receive(sender, relayed.frame(), now, out);
        }
    }

    /** Returns whether a relay in the local zone is forwarding for a sender in another zone. */
    private boolean isCrossZoneRelay(Origin sender, Origin relay) {
        return !zone.isEmpty() && zone.equals(zones.get(relay)) && !zone.equals(zones.getOrDefault(sender, zone));
    }

    private void forward(Relayed relayed, Effects out) {
        Relayed last = new Relayed(relayed.sender(), List.of(), relayed.lane(), relayed.frame(), relayed.version());
        for (Origin receiver : relayed.to()) {
            if (linked.contains(receiver) && !receiver.equals(relayed.sender())) {
                out.add(new Effect.Send(receiver, relayed.lane(), last));
            }
        }
    }

    /** Redirects a topic frame through the recipient's route, if it has one. */
    Effect route(Effect effect) {
        if (!routes.isEmpty()
                && effect instanceof Effect.Send send
                && send.frame() instanceof DisseminationFrame frame) {
            Route route = routes.get(send.to());
            if (route != null && route.isOpen && route.via != null) {
                return relayed(route.via, send.to(), send.lane(), frame);
            }
        }
        return effect;
    }

    private Effect relayed(Origin via, Origin to, Lane lane, DisseminationFrame frame) {
        return new Effect.Send(via, lane, new Relayed(self, List.of(to), lane, frame, capabilities.commonVersion(via)));
    }

    /** The relay route to one member. */
    private static final class Route {

        private @Nullable Origin via;
        private boolean isOpen;
        private int tries;
        private long heardAt;
        private long nextHeartbeat;

        Route(long now) {
            nextHeartbeat = now + LINK_GRACE_NANOS;
        }
    }
}
