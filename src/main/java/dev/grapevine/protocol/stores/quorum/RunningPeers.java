package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * A set of peers from which those that have ended are removed. In partial-view mode it grows to the size of the cluster,
 * so a tick visits only the absent peers.
 */
@NullMarked
final class RunningPeers {

    private final WriterRegistry writers;
    private final Set<Origin> all = new HashSet<>();

    /** The peers that are not known to be present. */
    private final Set<Origin> unchecked = new TreeSet<>();

    private long departures;

    RunningPeers(WriterRegistry writers) {
        this.writers = writers;
    }

    void add(Origin peer) {
        all.add(peer);
        unchecked.add(peer);
    }

    void remove(Origin peer) {
        all.remove(peer);
        unchecked.remove(peer);
    }

    void clear() {
        all.clear();
        unchecked.clear();
    }

    boolean contains(Origin peer) {
        return all.contains(peer);
    }

    int size() {
        return all.size();
    }

    void removeEnded() {
        if (departures != writers.departures()) {
            departures = writers.departures();
            unchecked.addAll(all);
        }
        unchecked.removeIf(peer -> writers.hasEnded(peer) ? all.remove(peer) : writers.isPresent(peer));
    }
}
