package dev.grapevine.protocol.topics.replay;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.topics.inbound.InboundSource;
import dev.grapevine.protocol.topics.inbound.InboundStream;
import dev.grapevine.protocol.topics.inbound.InboundStreams;
import dev.grapevine.protocol.topics.outbound.LocalStream;
import dev.grapevine.protocol.topics.outbound.LocalStreams;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbours;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Where replays find what is retained, and whose turn it is to ask others: at most {@link Limits#REPLAY_REQUESTS} requests
 * are under way at a time; who finds none left waits for an answer to another.
 */
public final class ReplaySources {

    private final Origin self;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final Topology topology;
    private final Neighbours neighbours;
    private final Pacer pacer;
    private final ByteBudget tails = new ByteBudget(Limits.REPLAY_TAILS_BYTES);
    private final Set<ReplaySession> waiting = new LinkedHashSet<>();
    private final Set<ReplaySession> ready = new LinkedHashSet<>();
    private int inFlight;

    public ReplaySources(Origin self, LocalStreams local, InboundStreams inbound, Topology topology, Pacer pacer) {
        this.self = self;
        this.local = local;
        this.inbound = inbound;
        this.topology = topology;
        this.neighbours = topology.neighbours();
        this.pacer = pacer;
    }

    Topology topology() {
        return topology;
    }

    ByteBudget tails() {
        return tails;
    }

    Neighbours neighbours() {
        return neighbours;
    }

    /** Takes one of the requests that may go out before the next tick; false if none is left. */
    boolean takeRequest() {
        return inbound.allowance().take();
    }

    long retryNanos() {
        return pacer.failoverNanos();
    }

    /** A stream of which it is known where it begins here, or null. */
    @Nullable KnownStream find(Origin origin, String name) {
        if (origin.equals(self)) {
            return local.find(name);
        }
        InboundStream stream = inbound.table().find(origin, name);
        return stream != null && stream.isOpen() ? stream : null;
    }

    /** The streams of a name of which something was published or given here. */
    List<KnownStream> begun(String name) {
        List<KnownStream> begun = new ArrayList<>();
        LocalStream own = local.find(name);
        if (own != null) {
            begun.add(own);
        }
        for (InboundSource source : inbound.table().sources()) {
            InboundStream stream = source.find(name);
            if (stream != null && stream.last() > 0) {
                begun.add(stream);
            }
        }
        return begun;
    }

    /** Whoever publishes something that is known here, and this member; a copy. */
    Set<Origin> publishers() {
        Set<Origin> known = new HashSet<>();
        known.add(self);
        inbound.table().sources().forEach(source -> known.add(source.origin()));
        return known;
    }

    /** Whether a publisher is gone that may have said more than what was heard here. */
    boolean isUnheard(Origin publisher) {
        return inbound.table().departed().isUnheard(publisher);
    }

    boolean isOwn(Origin publisher) {
        return publisher.equals(self);
    }

    /** The slots of all who may retain what is not here. */
    BitSet whoMayRetain(KnownStream stream) {
        return isOwn(stream.origin()) ? new BitSet() : topology.repairSources(stream.origin());
    }

    /** Whether nobody who may retain it has a link, but may have one again. */
    boolean isAway(KnownStream stream) {
        if (isOwn(stream.origin()) || topology.isPartial()) {
            return topology.isPartial() && neighbours.isEmpty();
        }
        InboundSource source = inbound.table().source(stream.origin());
        return !neighbours.contains(stream.origin()) && source != null && !source.isGone();
    }

    /** Whether a replay may ask now; otherwise its turn comes. */
    boolean acquirePermit(ReplaySession replay) {
        if (inFlight >= Limits.REPLAY_REQUESTS) {
            waiting.add(replay);
            return false;
        }
        inFlight++;
        return true;
    }

    void releasePermit() {
        inFlight--;
        if (!waiting.isEmpty()) {
            ReplaySession next = waiting.iterator().next();
            waiting.remove(next);
            ready.add(next);
        }
    }

    /** A replay may be able to go on. */
    void ready(ReplaySession replay) {
        ready.add(replay);
    }

    /** The next replay that may be able to go on, or null. */
    @Nullable ReplaySession nextReady() {
        if (ready.isEmpty()) {
            return null;
        }
        ReplaySession next = ready.iterator().next();
        ready.remove(next);
        return next;
    }

    void forget(ReplaySession replay) {
        waiting.remove(replay);
        ready.remove(replay);
    }
}
