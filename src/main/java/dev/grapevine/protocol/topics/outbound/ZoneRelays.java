package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends each run once to each other zone of a full mesh, where one member relays it to the rest, because cross-zone
 * traffic costs money. Repairs are still requested from the publisher, which is how it detects a failed relay and picks
 * the next. When all candidates have failed, it sends directly for a while.
 */
public final class ZoneRelays {

    /** A new relay is not blamed for requests within this time, since they may concern earlier messages. */
    private static final long TRIAL_NANOS = 500_000_000L;

    /** How long to send directly after all relays of a zone have failed. */
    private static final long DIRECT_NANOS = 30_000_000_000L;

    private final Origin self;
    private final Map<String, Zone> zones = new TreeMap<>();
    private final Map<Origin, Zone> zoneOf = new HashMap<>();
    private boolean isLeaving;

    /**
     * Creates an instance with no other zones.
     *
     * @param self the publisher
     */
    ZoneRelays(Origin self) {
        this.self = self;
    }

    boolean isUsed() {
        return !isLeaving && !zones.isEmpty();
    }

    /** Sends directly from now on, because the close of a link could overtake the last messages on a relay. */
    public void leave() {
        isLeaving = true;
    }

    /** Adds a linked member of another zone. */
    public void add(Origin peer, String name) {
        remove(peer);
        Zone zone = zones.computeIfAbsent(name, named -> new Zone());
        zone.members.add(peer);
        zoneOf.put(peer, zone);
    }

    /** Removes a member whose link is closed or unhealthy. */
    public void remove(Origin peer) {
        Zone zone = zoneOf.remove(peer);
        if (zone != null) {
            zone.members.remove(peer);
            zones.values().removeIf(each -> each.members.isEmpty());
        }
    }

    /** Sends a run to the relay of each zone, which is one of the members that want it (all if null). The caller sends it directly to peers that no relay reaches. */
    void send(Publications run, Lane lane, @Nullable Predicate<Origin> wants, long now, Effects out) {
        for (Zone zone : zones.values()) {
            List<Origin> receivers = wants == null
                    ? zone.members
                    : zone.members.stream().filter(wants).toList();
            if (zone.isRelayed(now) && !receivers.isEmpty()) {
                Origin relay = receivers.get(zone.turn % receivers.size());
                out.add(new Effect.Send(
                        relay, lane, receivers.size() == 1 ? run : new Relayed(self, receivers, lane, run)));
            }
        }
    }

    /** Returns whether a peer is reached through a relay. */
    boolean reaches(Origin peer, long now) {
        Zone zone = zoneOf.get(peer);
        return zone != null && zone.isRelayed(now);
    }

    /** Records a repair request from a peer, which counts against its zone's relay. */
    void missed(Origin peer, long now) {
        @Nullable Zone zone = zoneOf.get(peer);
        if (zone != null && zone.isRelayed(now)) {
            zone.missed(now);
        }
    }

    /** The linked members of one other zone. */
    private static final class Zone {

        private final List<Origin> members = new ArrayList<>();
        private int turn;
        private int blamed;
        private long since;
        private long directUntil = Long.MIN_VALUE;

        boolean isRelayed(long now) {
            return members.size() > 1
                    && members.size() <= Relayed.MAX_RECEIVERS
                    && (directUntil == Long.MIN_VALUE || now - directUntil >= 0);
        }

        void missed(long now) {
            if (blamed > 0 && now - since < TRIAL_NANOS) {
                return;
            }
            blamed = now - since < DIRECT_NANOS ? blamed + 1 : 1;
            since = now;
            turn++;
            if (blamed > members.size()) {
                blamed = 0;
                directUntil = now + DIRECT_NANOS;
            }
        }
    }
}
