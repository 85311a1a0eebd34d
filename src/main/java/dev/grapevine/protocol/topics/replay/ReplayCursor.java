package dev.grapevine.protocol.topics.replay;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.topics.inbound.Transfer;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Range;
import dev.grapevine.protocol.topics.stream.RetainedRuns;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The position of a replay in one stream. Until it reaches the live position, it takes the next messages from its
 * caches, from the local retained window, or from other members, in that order of preference. Messages that no member
 * retains any more become a gap. It does not depend on the local table, which may evict or refuse the stream.
 *
 * <p>Times are relative to the start of the session.
 */
final class ReplayCursor {

    /** The outcome of an attempt to advance. */
    enum Step {
        CAUGHT_UP,
        /** The next message is newer than the given time. */
        YIELDED,
        /** The cursor waits for a response or for demand. */
        BLOCKED
    }

    /** The time of history whose publication time is unknown, which comes first. */
    static final long UNTIMED = Long.MIN_VALUE;

    /** How many messages are fetched ahead before their size is known. */
    private static final int FIRST_READ_AHEAD = 64;

    private final ReplaySession replay;
    private final Origin origin;
    private final String name;
    private final ReplaySources sources;
    private final ReplayFetcher pull;

    /** The newest live messages, so that the last step needs no request. */
    private final ReplayCache tail;

    /** Fetched messages that wait for older ones of other streams. */
    private final ReplayCache ahead;

    /** Null once the start is known without asking the neighbours. */
    private @Nullable ReplayStartFinder seek;

    private @Nullable PublicationTimes times;

    private long startsNow;

    /** The first sequence of the replay; 0 until it is known. */
    private long begin;

    private long next;

    /** What the publisher reported as retained, or 0. */
    private long retained;

    private long reportedLast;

    /** The last sequence that was delivered live or reported as a gap. */
    private long liveLast;

    /** The last sequence that the order and the demand allow to deliver. */
    private long allowed;

    /** The position at which a prefetch was last considered. */
    private long prefetchedAt;

    private long readAhead = FIRST_READ_AHEAD;
    private @Nullable Long stuckSince;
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
        this.liveLast = startsNow - 1;
        this.sources = sources;
        this.tail = new ReplayCache(sources.tails());
        this.ahead = new ReplayCache(sources.tails());
        this.seek = new ReplayStartFinder(startsNow - 1);
        this.pull = new ReplayFetcher(origin, name, sources);
    }

    Origin origin() {
        return origin;
    }

    String name() {
        return name;
    }

    /** Starts with the live position, because the earlier messages have been delivered. */
    void skipHistory() {
        seek = null;
        begin = startsNow;
        next = startsNow;
    }

    /** Applies what the publisher reported. */
    void found(StreamHistory history, @Nullable PublicationTimes published) {
        seek = next == 0 ? null : seek;
        retained = history.retained();
        reportedLast = history.last();
        if (times == null) {
            times = published;
        }
        Long oldest = published == null ? null : published.earliest(1);
        boolean onlyLookedNew = next == 1 && startsNow == 1 && oldest != null && replay.isHistory(oldest);
        if (onlyLookedNew) {
            startsNow = reportedLast + 1; // the local table had refused or forgotten it
            next = 0;
        }
    }

    /** Handles the end of the publisher's report, which omits the streams of a pattern that retain nothing. */
    void foundAll() {
        if (next == 0 && seek != null) {
            seek = null;
            retained = startsNow;
        }
    }

    /** Buffers a live delivery, and returns whether all that wait are still buffered. */
    boolean delivered(Effect.Deliver messages, long now) {
        Publications run = new Publications(origin, name, messages.first(), messages.payloads());
        tail.push(run, now);
        liveLast = run.last();
        return tail.runs().first() <= Math.max(next, startsNow);
    }

    /** Records a live gap. Its messages are requested like any others. */
    void lost(Effect.Gap gap) {
        liveLast = gap.to();
    }

    /** Returns whether messages from before the subscription, or from the publisher's report, are still to come. */
    boolean hasHistory() {
        return next == 0 || next < startsNow || next <= reportedLast;
    }

    private long last(@Nullable KnownStream stream) {
        return Math.max(reportedLast, stream != null ? stream.last() : liveLast);
    }

    /** Advances as far as possible with the messages that were published up to a time. */
    Step advance(long until, long now, Effects out) {
        KnownStream stream = sources.find(origin, name);
        if (next == 0 && !hasBegun(stream, now, out)) {
            return Step.BLOCKED;
        }
        while (next <= last(stream)) {
            if (timeOf(next, stream, false) > until) {
                allowed = 0;
                return Step.YIELDED;
            } else if (replay.demand() == 0) {
                endsOverdueRequest(now);
                replay.awaitDemand(out);
                return Step.BLOCKED;
            } else if (times != null && timeOf(next, stream, true) > until) {
                if (!times.fetch(replay, origin, next, sources, now, out)) {
                    return Step.BLOCKED;
                }
            } else if (!deliverNext(stream, until, now, out)) {
                return Step.BLOCKED;
            }
        }
        return Step.CAUGHT_UP;
    }

    private boolean hasBegun(@Nullable KnownStream stream, long now, Effects out) {
        if (stream == null && awaitsReport()) {
            noteIfStuck(now);
            return false;
        }
        long oldest = retained > 0 ? retained : startsNow;
        if (seek != null && stream != null) {
            noteIfStuck(now);
            if (!seek.isOver(replay, sources, stream, now, out)) {
                return false;
            }
            oldest = seek.oldest();
        }
        begin = Math.min(Math.min(startsNow, oldest), stream != null ? stream.retained() : oldest);
        next = begin;
        stuckSince = null;
        replay.started(origin, name, begin, startsNow, out);
        return true;
    }

    /** Returns whether the start is unknown until the publisher reports its history. */
    private boolean awaitsReport() {
        return next == 0 && seek != null && replay.survey().awaits(origin);
    }

    /** Returns the earliest time at which the next message may have been published. */
    long nextTime() {
        return timeOf(next, sources.find(origin, name), false);
    }

    /** Returns a bound of a message's publication time. For what is not from the publisher's report, it is the arrival. */
    private long timeOf(long sequence, @Nullable KnownStream stream, boolean isUpperBound) {
        if (times != null && sequence <= reportedLast) {
            Long time = isUpperBound ? times.latest(sequence) : times.earliest(sequence);
            return time == null ? UNTIMED : replay.sinceStart(time);
        } else if (stream != null && stream.runs().contains(sequence)) {
            return replay.sinceStart(stream.runs().timeOf(sequence));
        } else if (tail.runs().contains(sequence)) {
            return replay.sinceStart(tail.runs().timeOf(sequence));
        }
        return sequence < startsNow ? UNTIMED : 0;
    }

    /** Returns the last sequence within the demand that was published up to a time, which the next one was. */
    private long lastUntil(long until, @Nullable KnownStream stream) {
        long low = next;
        long high = Math.min(last(stream), next + replay.demand() - 1);
        if (until == Long.MAX_VALUE) {
            return high;
        }
        high = next <= reportedLast ? Math.min(high, reportedLast) : high; // times ascend only within one source
        while (low < high) {
            long middle = (low + high + 1) >>> 1;
            if (timeOf(middle, stream, true) <= until) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private boolean deliverNext(@Nullable KnownStream stream, long until, long now, Effects out) {
        allowed = lastUntil(until, stream);
        long wanted = Math.max(allowed, Math.min(last(stream), next + Math.min(replay.demand(), readAhead) - 1));
        for (RetainedRuns runs : localRuns(stream)) {
            if (runs.contains(next)) {
                deliver(runs.repair(next, allowed).payloads(), out);
                pull.progressed(next, now);
                return true;
            }
            wanted = Math.min(wanted, runs.firstFrom(next) - 1);
        }
        noteIfStuck(now);
        long lost = next < retained && !sources.topology().isPartial()
                ? Math.min(wanted, retained - 1)
                : pull.ask(replay, stream, new Range(next, wanted), now, out);
        if (lost > 0) {
            giveUp(lost, out);
        }
        return lost > 0;
    }

    private List<RetainedRuns> localRuns(@Nullable KnownStream stream) {
        return stream == null ? List.of(tail.runs(), ahead.runs()) : List.of(tail.runs(), ahead.runs(), stream.runs());
    }

    /** Requests the next messages, once, while other streams are served. Returns whether a request is in flight. */
    boolean prefetch(long now, Effects out) {
        if (next != prefetchedAt) {
            prefetchedAt = next;
            KnownStream stream = sources.find(origin, name);
            long wanted = Math.min(last(stream), next + Math.min(replay.demand(), readAhead) - 1);
            for (RetainedRuns runs : localRuns(stream)) {
                wanted = runs.contains(next) ? 0 : Math.min(wanted, runs.firstFrom(next) - 1);
            }
            if (wanted >= next && next >= retained) {
                pull.prefetch(replay, stream, new Range(next, wanted), now, out);
            }
        }
        return pull.isInFlight();
    }

    private void deliver(List<Bytes> payloads, Effects out) {
        replay.deliver(new Effect.Deliver(name, origin, next, payloads), out);
        moveTo(next + payloads.size());
    }

    private void giveUp(long to, Effects out) {
        replay.giveUp(new Effect.Gap(name, origin, next, to), out);
        moveTo(to + 1);
    }

    private void moveTo(long sequence) {
        next = sequence;
        stuckSince = null;
        tail.forget(next - 1);
        ahead.forget(next - 1);
    }

    /** Records the publisher's possible tail loss, to be reported after the replay. */
    void unheard() {
        isUnheard = true;
    }

    /** Reports possible tail loss after the replayed messages, even if the publisher left before the subscription. */
    void reportUnheard(Effects out) {
        boolean mayLackTail = isUnheard || (next != begin && sources.isUnheard(origin));
        if (mayLackTail) {
            reportOpenEnd(false, out);
        }
    }

    /** Reports that the rest may be missing because no source responds, and stops being served. */
    void reportSilence(Effects out) {
        suspend();
        reportOpenEnd(true, out);
    }

    private void reportOpenEnd(boolean isSilence, Effects out) {
        replay.openEnd(origin, name, isUnresolved() ? 1 : next, isSilence, out);
    }

    /** Returns the next sequence, or {@link ReplaySession#ANYWHERE} if the start of the stream may still move back. */
    long position() {
        return next == begin && seek != null ? ReplaySession.ANYWHERE : next;
    }

    /** Returns whether nothing was replayed, and no member could say what is retained. */
    boolean isUnresolved() {
        return next == 0 || (next == begin && seek != null && !seek.isAnswered() && !sources.isOwn(origin));
    }

    /** Returns the first sequence that is neither delivered nor fetched ahead. */
    private long unfetched() {
        return Math.max(next, ahead.runs().last() + 1);
    }

    /** Handles messages from a neighbour, and returns whether they answer this cursor's request. */
    boolean answered(Neighbour by, Publications run, long now, Effects out) {
        long from = unfetched();
        // If the start has since moved back, these still have to be delivered live.
        long to = Math.min(Math.min(run.last(), pull.to()), last(sources.find(origin, name)));
        boolean answersPull = pull.isAsked(by) && run.first() <= from && from <= to;
        if (!answersPull) {
            return false;
        }
        readAhead = Math.max(1, Limits.REPLAY_TAIL_BYTES * (long) run.payloads().size() / Demand.cost(run.payloads()));
        if (from == next && next <= allowed) {
            deliver(new Range(next, Math.min(to, allowed)).of(run.payloads(), run.first()), out);
        }
        Range rest = new Range(unfetched(), to);
        if (rest.count() > 0
                && !ahead.offer(
                        new Publications(origin, name, rest.from(), rest.of(run.payloads(), run.first())), now)) {
            pull.finish();
        }
        pull.progressed(to + 1, now);
        return true;
    }

    /** Handles the announcement of a large message, and returns whether it was requested and should be fetched. */
    boolean announced(Neighbour by, Announcement announcement, long now) {
        if (!pull.isAsked(by) || announcement.sequence() != unfetched()) {
            return false;
        } else if (announcement.sequence() != next || next > allowed) {
            pull.finish(); // too large to be fetched ahead
            return false;
        }
        pull.endAt(next, now);
        return true;
    }

    /** Handles a chunk of a large message, possibly the last. */
    void fetched(Transfer transfer, long now, Effects out) {
        // Other messages may have used up the demand meanwhile; it is then fetched again when there is more.
        boolean isDeliverable =
                transfer.sequence() == next && next <= allowed && transfer.isWhole() && replay.demand() > 0;
        if (isDeliverable) {
            deliver(transfer.payloads(), out);
        }
        stuckSince = null;
        pull.progressed(next, now);
    }

    /** Handles a neighbour that has evicted messages, and returns whether this cursor requested them. */
    boolean unavailable(Neighbour by, Unavailable answer, long now, Effects out) {
        long from = unfetched();
        boolean answersPull = pull.isAsked(by) && answer.from() <= from && from <= answer.to();
        if (!answersPull) {
            return false;
        }
        long to = Math.min(answer.to(), pull.to());
        pull.answeredEmpty(by, from, to, now);
        if (!sources.topology().isPartial() && from == next) {
            giveUp(to, out);
        }
        return true;
    }

    /** Applies a stream state from a neighbour's digest. */
    void onDigest(Neighbour by, StreamState state, long now) {
        if (seek != null) {
            seek.answered(by, state);
        }
        if (pull.isAsked(by) && state.last() < next) {
            pull.answeredEmpty(by, next, 0, now);
        }
    }

    void unknownTo(Neighbour neighbour) {
        if (seek != null) {
            seek.answered(neighbour);
        }
    }

    void linkDown(Neighbour neighbour) {
        if (seek != null) {
            seek.linkDown(neighbour);
        }
        pull.linkDown(neighbour);
    }

    /** Returns whether no progress is possible now: a response is overdue, or no source is linked. */
    boolean isStuck(long now) {
        return pull.isOverdue(now)
                || (next == 0 && seek != null && seek.isOverdue(now))
                || (awaitsReport() && sources.find(origin, name) == null)
                || sources.isAway(replay, origin, name);
    }

    private void noteIfStuck(long now) {
        if (stuckSince == null && isStuck(now)) {
            stuckSince = now;
        }
    }

    /** Returns whether this cursor has made no progress for too long since it got stuck. */
    boolean isSilent(long now) {
        return stuckSince != null && now - stuckSince >= Limits.REPLAY_PATIENCE_NANOS;
    }

    /** Returns whether a timeout is pending. */
    boolean isWaiting() {
        return stuckSince != null
                || pull.isWaiting()
                || (next == 0 && seek != null && seek.isWaiting())
                || (times != null && times.isWaiting());
    }

    /** Ends a request that is overdue while this cursor does not need it, and returns whether none is in flight. */
    boolean endsOverdueRequest(long now) {
        if (allowed < next && pull.isOverdue(now)) {
            pull.finish();
        }
        return !pull.isInFlight();
    }

    /** Releases the requests when this cursor stops being served. */
    void suspend() {
        allowed = 0;
        stuckSince = null;
        pull.finish();
        if (times != null) {
            times.cancel(sources);
        }
    }

    /** Releases everything. */
    void end() {
        suspend();
        tail.forget(Long.MAX_VALUE);
        ahead.forget(Long.MAX_VALUE);
    }
}
