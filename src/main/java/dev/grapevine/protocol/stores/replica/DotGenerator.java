package dev.grapevine.protocol.stores.replica;

import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;

/** The names of the operations that this member makes in one store. */
public final class DotGenerator {

    /** What was applied to the store. */
    private final DotSet context;

    /** What this member writes as: another origin once its own has been forgotten. */
    private Origin writer;

    private long counter;

    /** How many of these operations peers had that have gone since. */
    private long parted;

    /** How many any other member had when this one was left alone. */
    private long heard;

    DotGenerator(Origin self, long counter, DotSet context) {
        this.writer = self;
        this.counter = counter;
        this.context = context;
    }

    Origin writer() {
        return writer;
    }

    /** The last one; counter 0 if none. */
    public Dot last() {
        return new Dot(writer, counter);
    }

    /** The last one that any other member had when this one was left alone. */
    Dot lastHeard() {
        return new Dot(writer, heard);
    }

    Dot next(HybridClock clock, Time now) {
        if (context.hasForgotten(writer)) {
            writer = context.successor(writer, clock.now(now.wallMillis()).millis());
            counter = 0;
            parted = 0;
            heard = 0;
        }
        return new Dot(writer, ++counter);
    }

    /**
     * The link to a peer is gone.
     *
     * @param applied what the peer had applied
     * @param alone whether no other peer is left
     */
    public void parted(CausalContext applied, boolean alone) {
        parted = Math.max(parted, applied.runs().get(writer));
        heard = alone ? parted : heard;
    }
}
