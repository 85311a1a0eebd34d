package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Where the first neighbours of a new member said that streams begin for it, of publishers of whom it had not heard yet. It
 * counts once these are present and there is no full mesh: then only the first neighbours know what was published when others
 * had seen the new member already.
 */
final class PendingStarts {

    private final int max;
    private final Map<Origin, Map<String, StreamState>> states = new LinkedHashMap<>();
    private int size;

    /**
     * Nothing was said yet.
     *
     * @param max of how many streams it is remembered; further ones begin where a later neighbour says
     */
    PendingStarts(int max) {
        this.max = max;
    }

    /** Somebody said how far a stream is, and where it begins for this member: the earliest word counts. */
    void add(StreamState state) {
        Map<String, StreamState> streams = states.computeIfAbsent(state.origin(), origin -> new HashMap<>());
        StreamState before = streams.get(state.topic());
        if (before == null ? size < max : state.start() < before.start()) {
            size += before == null ? 1 : 0;
            streams.put(state.topic(), state);
        }
    }

    /** Takes what was said of a publisher. */
    List<StreamState> take(Origin publisher) {
        Map<String, StreamState> streams = states.remove(publisher);
        if (streams == null) {
            return List.of();
        }
        size -= streams.size();
        return new ArrayList<>(streams.values());
    }

    /** Of whom something was said. */
    List<Origin> publishers() {
        return new ArrayList<>(states.keySet());
    }

    /** The member is no new one any more. */
    void clear() {
        states.clear();
        size = 0;
    }
}
