package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds the start positions that a joining member's first neighbours sent for publishers that it does not know yet.
 * They apply once the publisher is in the view and the mode is partial-view, where only the first neighbours know what
 * was published after others had seen the new member.
 */
final class PendingStarts {

    private final int max;
    private final Map<Origin, Map<String, StreamState>> states = new LinkedHashMap<>();
    private int size;

    /**
     * Creates an empty buffer.
     *
     * @param max the maximum number of streams held; further ones start where a later neighbour says
     */
    PendingStarts(int max) {
        this.max = max;
    }

    /** Records an advertised state. The earliest start wins. */
    void add(StreamState state) {
        Map<String, StreamState> streams = states.computeIfAbsent(state.origin(), origin -> new HashMap<>());
        StreamState before = streams.get(state.topic());
        if (before == null ? size < max : state.start() < before.start()) {
            size += before == null ? 1 : 0;
            streams.put(state.topic(), state);
        }
    }

    /** Removes and returns the states of a publisher's streams. */
    List<StreamState> take(Origin publisher) {
        Map<String, StreamState> streams = states.remove(publisher);
        if (streams == null) {
            return List.of();
        }
        size -= streams.size();
        return new ArrayList<>(streams.values());
    }

    /** Returns the publishers with pending states. */
    List<Origin> publishers() {
        return new ArrayList<>(states.keySet());
    }

    /** Discards all states. */
    void clear() {
        states.clear();
        size = 0;
    }
}
