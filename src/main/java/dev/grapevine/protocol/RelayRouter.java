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
 * Ways to members that are present and to whom no link can be had, because of a firewall or NAT, while others have one. In a full mesh
 * everybody publishes to everybody, so two such members would never hear each other. A detour goes through one who has links to
 * both, and counts as a link for topics only. Whoever waits for one asks the others in turn.
 *
 * <p>Beyond a full mesh messages are relayed anyway, and there are no detours.
 */
final class RelayRouter {

    /** How long a link may take to come before somebody is asked to relay. */
    private static final long LINK_GRACE_NANOS = 3_000_000_000L;

    /** How often each end says that it is there, */
    private static final long HEARTBEAT_NANOS = 1_000_000_000L;

    /** and after which silence the way counts as closed. */
    private static final long ROUTE_TIMEOUT_NANOS = 5_000_000_000L;

    /** Who has been asked in vain as often as this is asked ever more seldom, */
    private static final int QUICK_TRIES = 8;

    /** but at least as often. */
    private static final long MAX_RETRY_NANOS = 30_000_000_000L;

    private final Origin self;
    private final String zone;
    private final Set<Origin> linked;
    private final DisseminationCore topics;
    private final PeerCapabilities capabilities;

    /** Where the linked peers stand that have said so. */
    private final Map<Origin, String> zones = new HashMap<>();

    private final TreeMap<Origin, Route> routes = new TreeMap<>();

    /**
     * There are no detours.
     *
     * @param self this member
     * @param linked those to whom there is a link; changed by others
     * @param topics learns of open and closed ways as of links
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

    /** There is a link: topics have taken it in the place of the detour. */
    void linkUp(Member peer) {
        routes.remove(peer.origin());
        if (!peer.zone().isEmpty()) {
            zones.put(peer.origin(), peer.zone());
            updateZone(peer.origin());
        }
    }

    /** A link is gone, and so are the ways that led over it. */
    void linkDown(Origin peer, Time now, Effects out) {

        zones.remove(peer);
        for (Map.Entry<Origin, Route> each : routes.entrySet()) {
            if (peer.equals(each.getValue().via)) {
                close(each.getKey(), each.getValue(), now, out);
            }
        }
    }

    /** A member is present no longer. */
    void memberGone(Origin member, Time now, Effects out) {
        Route route = routes.remove(member);
        if (route != null) {
            close(member, route, now, out);
        }
    }

    /**
     * Time has passed.
     *
     * @param present who is to be reached: nobody beyond a full mesh, where all relay
     * @return who is reached by way of others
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

        // Both ends begin with the same one.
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

    /** A frame is to be passed on, or has been. */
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
            out.add(new Effect.Rejected(RejectReason.FORGED_ORIGIN, from, "Relays what " + sender + " says"));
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

    /** Whether somebody of this zone passes on what was said in another. */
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

    /** What topics say to a member goes by its detour, if it has one. */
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

    /** The way to one member. */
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
