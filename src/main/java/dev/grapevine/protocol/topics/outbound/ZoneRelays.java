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
import org.jspecify.annotations.Nullable;

/**
 * What goes to another zone in a full mesh crosses to it once: one member there passes it on to the others, since traffic between
 * zones costs money. Whoever lacks something asks the publisher itself, as always, which is also how a relay that does not answer
 * is found out: another takes its place, and when all have had their turn everybody is sent to directly for a while.
 */
public final class ZoneRelays {

    /** A relay is not blamed for what is asked for sooner after it took its place: that may be older. */
    private static final long TRIAL_NANOS = 500_000_000L;

    /** How long everybody is sent to directly when no relay was any good. */
    private static final long DIRECT_NANOS = 30_000_000_000L;

    private final Origin self;
    private final Map<String, Zone> zones = new TreeMap<>();
    private final Map<Origin, Zone> zoneOf = new HashMap<>();

    /**
     * Everybody is in the same zone.
     *
     * @param self the publisher
     */
    ZoneRelays(Origin self) {
        this.self = self;
    }

    boolean isEmpty() {
        return zones.isEmpty();
    }

    /** There is a link to a member of another zone that passes on what it is given. */
    public void add(Origin peer, String name) {
        remove(peer);
        Zone zone = zones.computeIfAbsent(name, named -> new Zone());
        zone.members.add(peer);
        zoneOf.put(peer, zone);
    }

    /** The link is gone. */
    void remove(Origin peer) {
        Zone zone = zoneOf.remove(peer);
        if (zone != null) {
            zone.members.remove(peer);
            zones.values().removeIf(each -> each.members.isEmpty());
        }
    }

    /** Sends a run to one member of each zone, for all of them; the caller sends it to those that this does not reach. */
    void send(Publications run, Lane lane, long now, Effects out) {
        for (Zone zone : zones.values()) {
            if (zone.isRelayed(now)) {
                out.add(new Effect.Send(zone.relay(), lane, new Relayed(self, zone.members, lane, run)));
            }
        }
    }

    /** Whether a peer is sent to by way of a relay. */
    boolean reaches(Origin peer, long now) {
        Zone zone = zoneOf.get(peer);
        return zone != null && zone.isRelayed(now);
    }

    /** A peer asks for what it should have been given. */
    void missed(Origin peer, long now) {
        @Nullable Zone zone = zoneOf.get(peer);
        if (zone != null && zone.isRelayed(now)) {
            zone.missed(now);
        }
    }

    /** Those of another zone to whom there is a link. */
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

        Origin relay() {
            return members.get(turn % members.size());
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
