package dev.grapevine.protocol.stores.replica;

import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Issues the dots of this member's operations in one store. */
public final class DotGenerator {

    /** The store's causal context. */
    private final DotSet context;

    private final HorizonTable horizons;
    private final WriterRegistry writers;

    /** The origin that this member writes as. It changes when it was pruned, or the clock is behind its horizon. */
    private Origin writer;

    /** The origins of the dots issued since the store was opened, each with its highest timestamp. */
    private final Map<Origin, HybridTimestamp> used = new TreeMap<>();

    /** The entry of the current writer, which is kept outside the map so that a write needs no lookup. */
    private @Nullable HybridTimestamp highest;

    private long counter;

    /** The highest counter that any since-disconnected peer had applied. */
    private long replicated;

    /** The highest counter that any other member had applied when this one lost its last link. */
    private long heard;

    DotGenerator(Origin self, long counter, DotSet context, HorizonTable horizons, WriterRegistry writers) {
        this.writers = writers;
        this.horizons = horizons;
        this.writer = self;
        this.counter = counter;
        this.context = context;
    }

    Origin writer() {
        return writer;
    }

    /** Returns the last dot issued, with counter 0 if there is none. */
    public Dot last() {
        return new Dot(writer, counter);
    }

    /** Returns the last dot that any other member had applied when this one lost its last link. */
    Dot lastHeard() {
        return new Dot(writer, heard);
    }

    public Map<Origin, HybridTimestamp> used() {
        recordUse();
        return used;
    }

    private void recordUse() {
        if (highest != null) {
            used.put(writer, highest);
        }
    }

    /** Issues the dot of an operation with the given timestamp. */
    Dot next(HybridTimestamp stamp, HybridClock clock, Time now) {
        // In both cases, other members would take the write for a removed one.
        while (context.hasPruned(writer) || horizons.reaches(writer, stamp)) {
            recordUse();
            highest = null;
            writer = writers.successor(
                    writer, context, clock.now(now.wallMillis()).millis());
            counter = 0;
            replicated = 0;
            heard = 0;
        }
        highest = highest == null ? stamp : highest.max(stamp);
        return new Dot(writer, ++counter);
    }

    /**
     * Records a closed link.
     *
     * @param applied the operations that the peer had applied
     * @param alone whether no linked peer remains
     */
    public void peerDisconnected(CausalContext applied, boolean alone) {
        replicated = Math.max(replicated, applied.run(writer));
        heard = alone ? replicated : heard;
    }
}
