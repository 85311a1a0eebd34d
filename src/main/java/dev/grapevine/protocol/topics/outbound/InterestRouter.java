package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The publishing side of interest routing: skips the peers that have muted a stream, and serves their resumes.
 *
 * <p>A new subscriber fetches skipped messages from the retained window. So publishers wait rather than evict a message
 * that a responsive peer may need, and the member does not stop before such a peer has caught up.
 */
public final class InterestRouter {

    /** A smaller window cannot bridge a resume, so mutes are ignored. */
    static final long MIN_RETAINED_BYTES = 1 << 20;

    /** How long publishers wait for a probe beyond two round trips. A stalled peer causes this delay once at most. */
    static final long PROBE_NANOS = 100_000_000L;

    private final Topology topology;
    private final LocalStreamTable streams;
    private final Readers readers;
    private final long retainedBytes;
    private final Set<String> parked = new LinkedHashSet<>();

    /** The peers that need a message that is about to be evicted. */
    private final List<ReaderInterest> behind = new ArrayList<>();

    private long position;
    private boolean isUsed;
    private boolean isEnded;

    InterestRouter(Topology topology, LocalStreamTable streams, Readers readers, long retainedBytes) {
        this.topology = topology;
        this.streams = streams;
        this.readers = readers;
        this.retainedBytes = retainedBytes;
    }

    /** Returns whether any peer has ever muted a stream. */
    boolean isUsed() {
        return isUsed;
    }

    /** Records a run that was sent to the peers that have not muted its stream. */
    void published(LocalStream stream, Publications run, long now, Effects out) {
        if (!isUsed) {
            return;
        }
        long start = position;
        position += Demand.cost(run.payloads());
        for (RemoteReader reader : readers.linked()) {
            if (reader.mutes(stream) && !topology.isPartial()) {
                reader.interest().skipped(stream, start);
            }
            reader.interest().probe(position - retainedBytes / 8, now, out);
        }
        findBehind(now);
    }

    public void receive(Origin from, Interest frame, long now, Effects out) {
        String name = frame.topic();
        if (!Limits.isName(name) || StreamName.isCausal(name)) {
            out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, "Interest in a stream that cannot be muted"));
            return;
        }
        LocalStream stream = streams.find(name);
        RemoteReader reader = readers.linked(from);
        // A peer that is not a neighbour is answered too, since it resumes when the cluster stops being a full mesh.
        ReaderInterest interest = reader == null ? new ReaderInterest(from) : reader.interest();
        if (frame.kind() == Interest.Kind.CAUGHT_UP) {
            interest.endCatchUp(name);
        } else if (frame.kind() != Interest.Kind.MUTE) {
            resume(from, interest, stream, frame, now, out);
        } else if (stream == null) {
            sendClock(from, name, now, out);
        } else if (retainedBytes >= MIN_RETAINED_BYTES) {
            isUsed = true;
            interest.mute(stream, frame.number());
        } else {
            interest.hasIgnoredMutes = true;
        }
    }

    private void resume(
            Origin from, ReaderInterest interest, @Nullable LocalStream stream, Interest frame, long now, Effects out) {
        String name = frame.topic();
        interest.resumes(frame.number());
        if (stream != null) {
            stream.used(now);
            interest.beginCatchUp(name, position, now);
        }
        if (frame.kind() == Interest.Kind.QUERY) {
            sendClock(from, name, now, out);
            return;
        }
        Resumed answer = new Resumed(name, frame.number(), streams.firstSince(name, frame.since()), streams.last(name));
        if (stream != null) {
            interest.unmute(stream);
        }
        if (answer.start() > answer.last()) {
            interest.endCatchUp(name);
        }
        // On the lane of the messages, which the peer discards until it has this answer.
        out.add(new Effect.Send(from, StreamName.isCritical(name) ? Lane.CRITICAL : Lane.DATA, answer));
    }

    private static void sendClock(Origin to, String stream, long now, Effects out) {
        out.add(new Effect.Send(to, Lane.CRITICAL, new StreamClock(stream, now)));
    }

    /** Handles credit from a peer, which also answers a probe. */
    public void answered(Origin from, String stream, long now, Effects out) {
        RemoteReader reader = readers.linked(from);
        if (isUsed && reader != null) {
            reader.interest().answered(stream);
            reader.interest().probe(isEnded ? position : position - retainedBytes / 8, now, out);
        }
    }

    /** Makes the peers resume a stream that is evicted as idle, so that they can evict it too. */
    void evicted(LocalStream stream, long now, Effects out) {
        for (RemoteReader reader : readers.linked()) {
            if (reader.mutes(stream) || reader.interest().hasIgnoredMutes) {
                reader.interest().unmute(stream);
                sendClock(reader.origin(), stream.topic(), now, out);
            }
        }
    }

    /** Returns whether publishers of a stream must wait. A critical stream waits only to protect its own messages. */
    public boolean parkIfFull(String name) {
        if (behind.isEmpty()) {
            return false;
        }
        LocalStream stream = streams.find(name);
        boolean bypassesResumes = StreamName.isCritical(name)
                && (stream == null || behind.stream().noneMatch(peer -> peer.concerns(stream)));
        if (bypassesResumes) {
            return false;
        }
        parked.add(name);
        return true;
    }

    /** Ends a step, and releases the publishers once no peer is behind. */
    public void settle(long now, Effects out) {
        if (!behind.isEmpty()) {
            findBehind(now);
        }
        if (behind.isEmpty() && !parked.isEmpty()) {
            parked.forEach(stream -> out.add(new Effect.CreditAvailable(stream)));
            parked.clear();
        }
    }

    private void findBehind(long now) {
        behind.clear();
        for (RemoteReader reader : readers.linked()) {
            if (isBehind(reader, now) && !readers.isSkipped(reader)) {
                behind.add(reader.interest());
            }
        }
    }

    boolean isBehind(RemoteReader reader, long now) {
        ReaderInterest interest = reader.interest();
        long limit = position - retainedBytes / 2;
        return interest.oldestNeeded(Long.MAX_VALUE, now) < limit
                && interest.oldestNeeded(PROBE_NANOS + 2 * roundTrip(reader), now) < limit;
    }

    private long roundTrip(RemoteReader reader) {
        Neighbour neighbour = topology.neighbours().get(reader.origin());
        return neighbour == null ? 0 : neighbour.roundTripNanos();
    }

    public boolean isIdle() {
        return behind.isEmpty();
    }

    /** Probes every peer that was skipped, because this member is about to stop. */
    public void end(long now, Effects out) {
        isEnded = true;
        readers.linked().forEach(reader -> reader.interest().probe(position, now, out));
    }

    /** Returns whether no responsive peer may need a skipped message. */
    public boolean isCaughtUp(long now) {
        return readers.linked().stream()
                .allMatch(reader ->
                        reader.interest().oldestNeeded(ReaderInterest.SILENCE_NANOS, now) == ReaderInterest.NONE);
    }
}
