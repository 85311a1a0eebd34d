package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedRuns;
import dev.grapevine.protocol.topics.stream.RetainedWindow;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Who reads this member's streams, and where they begin for each: its peers, and those without a link that may come back or have
 * yet to be linked.
 */
final class Readers {

    private final Topology topology;
    private final LocalStreamTable streams;
    private final RetainedWindow window;
    private final RepairBudget repairs;
    private final Map<Origin, RemoteReader> linked = new LinkedHashMap<>();
    private final Map<Origin, RemoteReader> unlinked = new LinkedHashMap<>();

    /** Those who were removed last: should one come back in the same life, the streams go on for it where they were. */
    private final Map<Origin, StreamStarts> removed = new LinkedHashMap<>();

    /**
     * Nobody yet.
     *
     * @param streams what they read
     * @param window where it is retained
     * @param repairs what they may be sent again
     */
    Readers(Topology topology, LocalStreamTable streams, RetainedWindow window, RepairBudget repairs) {
        this.topology = topology;
        this.streams = streams;
        this.window = window;
        this.repairs = repairs;
    }

    /** Those to whom there is a link. */
    Collection<RemoteReader> linked() {
        return linked.values();
    }

    /** What is remembered of a peer to which there is a link. */
    @Nullable RemoteReader linked(Origin peer) {
        return linked.get(peer);
    }

    /** Whether nobody is away who would have to be told of a stream when it is back. */
    boolean areAllLinked() {
        return unlinked.isEmpty();
    }

    /**
     * There is a link to a peer.
     *
     * @param peer who
     * @param wasRunningFirst whether it was there when this member joined, and is owed all that this one said before they met
     * @param presentSince since when the peer may have been spoken to by way of others; null if it was not lately
     */
    RemoteReader linkUp(Origin peer, boolean wasRunningFirst, @Nullable Long presentSince) {
        RemoteReader reader = unlinked.remove(peer);
        if (reader == null) {
            reader = linked.get(peer);
        }
        if (reader == null) {
            // Who came long ago knows by now of all streams but those that began since, or that it was cut off from.
            boolean isOwedAll = wasRunningFirst || (topology.wasEverPartial() && presentSince == null);
            reader = met(peer, isOwedAll || presentSince == null ? starts(isOwedAll) : startsOfNeighbour(presentSince));
        }
        linked.put(peer, reader);
        return reader;
    }

    void linkDown(Origin peer) {
        RemoteReader reader = linked.remove(peer);
        if (reader != null) {
            reader.linkDown();
            remember(reader);
        }
    }

    /** Users see a member, and may publish for it before there is a link: the streams begin for it here. */
    void memberPresent(Origin member, boolean wasRunningFirst) {
        if (!linked.containsKey(member) && !unlinked.containsKey(member)) {
            remember(met(member, starts(wasRunningFirst)));
        }
    }

    void memberGone(Origin member) {
        RemoteReader last = linked.remove(member);
        RemoteReader reader = last == null ? unlinked.remove(member) : last;
        if (reader != null && !topology.isPartial() && reader.starts().isSmall()) {
            keep(member, reader.starts(), removed, Limits.REMOVED_PEERS);
        }
    }

    /** A peer is met for the first time, or is back after it was removed. */
    private RemoteReader met(Origin peer, StreamStarts now) {
        StreamStarts before = removed.remove(peer);
        return new RemoteReader(peer, before == null ? now : before, repairs);
    }

    private StreamStarts starts(boolean isOwedAll) {
        return streams.starts(stream -> isOwedAll ? stream.begin() : stream.last() + 1);
    }

    /** Beyond a full mesh a new neighbour may have been seen by others a moment before this member saw it. */
    private StreamStarts startsOfNeighbour(long presentSince) {
        Map<RetainedRuns, Long> firstAddedSince = window.firstAddedSince(presentSince - Limits.START_LOOKBACK_NANOS);
        return streams.starts(stream -> firstAddedSince.getOrDefault(stream.runs(), stream.last() + 1));
    }

    private void remember(RemoteReader reader) {
        keep(reader.origin(), reader, unlinked, Limits.UNLINKED_PEERS);
    }

    private static <V> void keep(Origin peer, V what, Map<Origin, V> kept, int max) {
        kept.put(peer, what);
        if (kept.size() > max) {
            Iterator<V> eldest = kept.values().iterator();
            eldest.next();
            eldest.remove();
        }
    }
}
