package dev.grapevine.protocol.topics.replay;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.inbound.Transfer;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Range;
import java.util.List;

/**
 * The position of a replay in one stream. Until it reaches the live position, it takes the next messages from the live
 * tail, from the local retained window, or from other members, in that order of preference. Messages that no member
 * retains any more become a gap.
 */
final class ReplayCursor {

    private final ReplaySession replay;
    private final Origin origin;
    private final String name;
    private final ReplaySources sources;
    private final LiveTail tail;
    private final ReplayStartFinder seek;
    private final ReplayFetcher pull;
    private final long startsNow;

    /** The first sequence of the replay; 0 until it is known. */
    private long begin;

    private long next;
    private boolean isUnheard;

    /**
     * Creates a cursor that has delivered nothing.
     *
     * @param replay the session
     * @param origin the publisher
     * @param name the stream name
     * @param startsNow where a live subscription would start; from there on nothing may be skipped silently
     * @param sources the sources of retained messages
     */
    ReplayCursor(ReplaySession replay, Origin origin, String name, long startsNow, ReplaySources sources) {
        this.replay = replay;
        this.origin = origin;
        this.name = name;
        this.startsNow = startsNow;
        this.sources = sources;
        this.tail = new LiveTail(sources.tails());
        this.seek = new ReplayStartFinder(startsNow - 1);
        this.pull = new ReplayFetcher(sources);
    }

    Origin origin() {
        return origin;
    }

    String name() {
        return name;
    }

    /** Buffers a live delivery while this cursor is being served. */
    void delivered(Effect.Deliver messages) {
        tail.add(new Publications(origin, name, messages.first(), messages.payloads()));
    }

    /** Advances as far as possible, and returns whether the live position is reached. */
    boolean hasCaughtUp(long now, Effects out) {
        KnownStream stream = sources.find(origin, name);
        if (stream == null) {
            return true; // the stream was evicted, and starts afresh if it reappears
        }
        if (next == 0 && !hasBegun(stream, now, out)) {
            return false;
        }
        long last = stream.last();
        while (next <= last) {
            if (replay.demand() == 0) {
                replay.awaitDemand(out);
                return false;
            }
            if (!deliverNext(stream, Math.min(last, next + replay.demand() - 1), now, out)) {
                return false;
            }
        }
        return true;
    }

    private boolean hasBegun(KnownStream stream, long now, Effects out) {
        if (!seek.isOver(replay, sources, stream, now, out)) {
            return false;
        }
        begin = Math.min(startsNow, Math.min(stream.retained(), seek.oldest()));
        next = begin;
        replay.started(origin, name, begin, startsNow, out);
        return true;
    }

    private boolean deliverNext(KnownStream stream, long to, long now, Effects out) {
        long inTail = tail.firstFrom(next);
        long retained = stream.runs().firstFrom(next);
        if (inTail == next) {
            deliver(tail.run(next, to), now, out);
            return true;
        }
        if (retained == next) {
            deliver(stream.runs().repair(next, to), now, out);
            return true;
        }
        Range missing = new Range(next, Math.min(to, Math.min(inTail, retained) - 1));
        long lost = pull.ask(replay, stream, missing, now, out);
        if (lost == 0) {
            return false;
        }
        giveUp(lost, out);
        return true;
    }

    private void deliver(Publications run, long now, Effects out) {
        deliver(run.first(), run.payloads(), out);
        pull.progressed(next, now);
    }

    private void deliver(long first, List<Bytes> payloads, Effects out) {
        replay.deliver(new Effect.Deliver(name, origin, first, payloads), out);
        next = first + payloads.size();
        tail.forget(next - 1);
    }

    private void giveUp(long to, Effects out) {
        replay.giveUp(new Effect.Gap(name, origin, next, to), out);
        next = to + 1;
    }

    /** Records the publisher's possible tail loss, to be reported after the replay. */
    void unheard() {
        isUnheard = true;
    }

    /** Reports possible tail loss after the replayed messages, even if the publisher left before the subscription. */
    void reportUnheard(Effects out) {
        if (isUnheard || (deliveredBefore() > 1 && sources.isUnheard(origin))) {
            long from = isUnresolved() ? 1 : next;
            replay.giveUp(new Effect.Gap(name, origin, from, from - 1), out);
        }
    }

    /** Returns the sequence after the last one replayed, or 1 if nothing was replayed. */
    long deliveredBefore() {
        return next == begin ? 1 : next;
    }

    /** Returns whether nothing was replayed, and no member could say what is retained. */
    boolean isUnresolved() {
        return next == 0 || (next == begin && !seek.isAnswered() && !sources.isOwn(origin));
    }

    /** Handles messages from a neighbour, and returns whether they answer this cursor's request. */
    boolean answered(Neighbour by, Publications run, long now, Effects out) {
        KnownStream stream = sources.find(origin, name);
        if (stream == null || !pull.isAsked(by) || run.first() > next || run.last() < next) {
            return false;
        }
        if (stream.last() < next) {
            return false; // the start has since moved back, so these still have to be delivered live
        }
        Range part = new Range(next, Math.min(Math.min(run.last(), stream.last()), pull.to()));
        deliver(part.from(), part.of(run.payloads(), run.first()), out);
        pull.progressed(next, now);
        return true;
    }

    /** Handles the announcement of a large message, and returns whether it was requested and should be fetched. */
    boolean announced(Neighbour by, Announcement announcement, long now) {
        boolean isAnswer = pull.isAsked(by) && announcement.sequence() == next;
        if (isAnswer) {
            pull.endAt(next, now);
        }
        return isAnswer;
    }

    /** Handles a chunk of a large message, possibly the last. */
    void fetched(Transfer transfer, long now, Effects out) {
        // Other messages may have used up the demand meanwhile; it is then fetched again when there is more.
        if (transfer.sequence() == next && transfer.isWhole() && replay.demand() > 0) {
            deliver(next, transfer.payloads(), out);
        }
        pull.progressed(next, now);
    }

    /** Handles a neighbour that has evicted requested messages. */
    void unavailable(Neighbour by, Unavailable answer, long now, Effects out) {
        if (!pull.isAsked(by) || answer.from() > next || answer.to() < next) {
            return;
        }
        long to = Math.min(answer.to(), pull.to());
        pull.answeredEmpty(by, next, to, now);
        if (!sources.topology().isPartial()) {
            giveUp(to, out);
        }
    }

    /** Applies a stream state from a neighbour's digest. */
    void onDigest(Neighbour by, StreamState state, long now) {
        seek.answered(by, state);
        if (pull.isAsked(by) && state.last() < next) {
            pull.answeredEmpty(by, next, 0, now);
        }
    }

    void linkDown(Neighbour neighbour) {
        seek.linkDown(neighbour);
        pull.linkDown(neighbour);
    }

    /** Returns whether no progress is possible now: a response is overdue, or no source is linked. */
    boolean isStuck(long now) {
        KnownStream stream = sources.find(origin, name);
        return pull.isOverdue(now) || seek.isOverdue(now) || (stream != null && sources.isAway(stream));
    }

    /** Returns whether a timeout is pending. */
    boolean isWaiting() {
        return next == 0 ? seek.isWaiting() : pull.isWaiting();
    }

    /** Releases the request and the live tail when this cursor stops being served. */
    void suspend() {
        pull.finish();
        tail.forget(Long.MAX_VALUE - 1);
    }
}
