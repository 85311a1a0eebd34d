package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.Range;
import dev.grapevine.protocol.topics.stream.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The receiving state of one remote stream.
 *
 * <p>Everything below {@code next} is <em>settled</em>: delivered or reported as a gap, in order. From {@code next} to
 * {@code knownLast}, the highest known sequence, each message is either buffered or in a hole, never both. Until the
 * stream is <em>open</em>, that is, until its start for this member is known, {@code next} is 0, messages are only
 * buffered, and the start is queried.
 */
public final class InboundStream extends KnownStream {

    /** Whether the stream is in the {@link RepairQueue}; kept here to avoid a lookup. */
    boolean isQueued;

    /** Whether the stream is queued in the {@link TransferScheduler}. */
    boolean awaitsTransfers;

    /** Whether the {@link PublisherRepair} has directed the requests to the publisher instead of the neighbours. */
    boolean asksPublisher;

    /** The traffic since the {@link InterestTracker} last looked for subscribers. */
    long uncheckedBytes;

    /** The earliest time for the next request to mute the stream. */
    long muteDue;

    private final DisseminationSettings settings;
    private final ReorderBuffer held;
    private final Holes holes;
    private final ResponseTracker responses;
    private final StreamRequests requests;
    private final LargeMessages large;
    private final StreamProgress progress;
    private long knownLast;
    private long evictedTo;
    private boolean isMuted;

    /**
     * Creates a stream that is not yet open.
     *
     * @param id its identity
     * @param source its publisher
     * @param settings the limits
     * @param pacer the retry timeouts
     * @param budget the bytes shared by all reorder buffers
     * @param now the current time
     */
    InboundStream(
            StreamId id,
            InboundSource source,
            DisseminationSettings settings,
            Pacer pacer,
            ByteBudget budget,
            long now) {
        super(id, source.edges());
        this.responses = source.responses(isCritical());
        this.settings = settings;
        this.muteDue = now;
        this.held = new ReorderBuffer(settings.reorderMessages(), budget);
        this.holes = new Holes(pacer, responses);
        this.requests = new StreamRequests(this, settings, pacer, held, holes, now);
        this.large = new LargeMessages(this, settings, pacer, budget, held, holes);
        this.progress = new StreamProgress(
                this, held, holes, large, settings.pullDelay().toNanos());
    }

    StreamRequests requests() {
        return requests;
    }

    /** Returns the large messages that are announced but not settled. */
    LargeMessages large() {
        return large;
    }

    ResponseTracker responses() {
        return responses;
    }

    StreamProgress progress() {
        return progress;
    }

    @Override
    public long last() {
        return Math.max(0, next() - 1);
    }

    @Override
    public long begin() {
        return Math.max(1, progress.begin());
    }

    long next() {
        return progress.next();
    }

    /** Returns whether nothing has arrived after the missing messages, which are thus known only from digests. */
    boolean lacksTail() {
        return held.isEmpty();
    }

    /** Returns whether complete messages wait for missing ones. */
    public boolean hasBuffered() {
        return held.firstWhole() != Long.MAX_VALUE;
    }

    /** Returns whether the start of the stream for this member is known. */
    public boolean isOpen() {
        return next() > 0;
    }

    /** Returns whether the position may be far behind, because the publisher was asked not to send the stream. */
    public boolean isMuted() {
        return isMuted;
    }

    void muted(boolean value) {
        isMuted = value;
    }

    /** Moves past messages that no subscriber is owed, without a gap. */
    void skipTo(long start, long now, Effects out) {
        if (start > next()) {
            holes.remove(next(), start - 1, now);
            long from = held.entryStart(start); // a buffered run is delivered whole
            held.drop(from);
            progress.settled(from);
            knownLast = Math.max(knownLast, from - 1);
            progress.drain(now, out);
        }
    }

    public long knownLast() {
        return knownLast;
    }

    /** Returns whether a range may have been requested. */
    public boolean mayLack(Range range) {
        return Limits.isRange(range.from(), range.to())
                && range.to() <= knownLast
                && (isOpen() || !large.within(range).isEmpty());
    }

    /** Resumes a stream that was evicted as idle, with everything settled up to the given sequence. */
    void resumeAfter(long settled) {
        progress.beginWith(settled + 1);
        knownLast = settled;
    }

    /** Returns whether the stream is idle with nothing missing or pending. Causal streams are never evicted. */
    boolean isEvictable(long now) {
        return isOpen()
                && !isMuted
                && knownLast < next()
                && held.isEmpty()
                && !isQueued
                && !awaitsTransfers
                && large.all().isEmpty()
                && now - progress.progressAt() >= 2 * Limits.UNUSED_NANOS
                && !StreamName.isCausal(topic());
    }

    /** Returns whether anything must be requested, now or later. */
    boolean isIncomplete() {
        return !isOpen() || !holes.isEmpty();
    }

    /** Returns the number of missing ranges. */
    int holes() {
        return holes.count();
    }

    /** Accepts a run. The fast path, in order with nothing missing, has no cost per message. */
    ReceiveResult accept(Publications run, long now, Effects out) {
        if (run.first() == next() && knownLast < next()) {
            knownLast = run.last();
            progress.deliver(run.first(), run.payloads(), now, out);
            return ReceiveResult.FRESH;
        }
        if (!isOpen() && run.first() == 1) {
            open(1, now, out);
        }
        return acceptOutOfOrder(run, now, out);
    }

    /** Adds a hole for the unknown messages before a sequence that has just arrived. */
    private void reach(long sequence, long now) {
        if (isOpen() && sequence > knownLast + 1) {
            holes.add(knownLast + 1, sequence - 1, now + settings.pullDelay().toNanos());
        }
    }

    private ReceiveResult acceptOutOfOrder(Publications run, long now, Effects out) {
        long first = Math.max(run.first(), next());
        reach(first, now);
        long fresh = 0;
        long refused = 0;
        for (Range part : held.absent(first, run.last())) {
            fresh += part.count();
            if (part.from() == next()) {
                holes.remove(part.from(), part.to(), now);
                progress.deliver(part.from(), retainable(run, part), now, out);
                progress.drain(now, out);
            } else {
                refused += hold(run, part, now);
            }
        }
        knownLast = Math.max(knownLast, run.last());
        if (fresh < run.payloads().size()) {
            out.add(new Effect.Noted(
                    ProtocolEvent.DUPLICATE_MESSAGE, run.payloads().size() - fresh));
        }
        if (refused > 0) {
            out.add(new Effect.Rejected(
                    RejectReason.REORDER_OVERFLOW,
                    origin(),
                    refused + " messages of " + topic() + " dropped: the reorder buffer is full"));
        }
        if (fresh == 0) {
            return ReceiveResult.DUPLICATE;
        }
        return refused == fresh ? ReceiveResult.REFUSED : ReceiveResult.FRESH;
    }

    /** Copies the bytes of a partial run to be retained: they may be views of a frame larger than what is counted. */
    private List<Bytes> retainable(Publications run, Range part) {
        return !progress.isRetained() || Range.of(run).equals(part)
                ? part.of(run.payloads(), run.first())
                : ReorderBuffer.copy(run, part);
    }

    /**
     * Buffers what fits, and returns the number of messages refused. These count as missing and are requested later.
     */
    private long hold(Publications run, Range part, long now) {
        int taken = held.hold(run, part);
        if (isOpen() && taken > 0) {
            holes.remove(part.from(), part.from() + taken - 1, now);
        }
        refused(part.from() + taken, part.to(), now);
        return part.count() - taken;
    }

    private void refused(long from, long to, long now) {
        if (isOpen() && from <= to) {
            holes.refused(from, to, now);
        }
    }

    /** Reserves the position of an announced large message. The {@link TransferScheduler} fetches it. */
    ReceiveResult announced(Announcement announcement, long now, Effects out) {
        long at = announcement.sequence();
        if (!isOpen() && at == 1) {
            open(1, now, out);
        }
        if (at < next() || held.absent(at, at).isEmpty()) {
            out.note(ProtocolEvent.DUPLICATE_MESSAGE);
            return ReceiveResult.DUPLICATE;
        }
        reach(at, now);
        knownLast = Math.max(knownLast, at);
        boolean isResumed = large.find(at) != null;
        Transfer transfer = large.announced(announcement, at == next());
        if (transfer == null || !large.place(transfer, now)) {
            held.refuse();
            refused(at, at, now);
            out.add(new Effect.Rejected(
                    RejectReason.REORDER_OVERFLOW,
                    origin(),
                    "Large message " + at + " of " + topic() + " dropped: the reorder buffer is full"));
            return ReceiveResult.REFUSED;
        }
        if (!isResumed) {
            progressed(at, now); // a peer has it after all, but may itself be waiting for it
        }
        progress.drain(now, out);
        return isResumed ? ReceiveResult.RESUMED : transfer.isTooLong() ? ReceiveResult.REFUSED : ReceiveResult.FRESH;
    }

    /** Delivers what a completed large message unblocks. */
    void arrived(long now, Effects out) {
        if (isOpen()) {
            progress.drain(now, out);
            evicted(evictedTo, now, out);
        }
    }

    /** Gives up what the publisher has evicted, but only after the running transfers, which it may still serve. */
    void evicted(long to, long now, Effects out) {
        evictedTo = Math.max(evictedTo, to);
        abandon(Math.min(evictedTo, large.first(Transfer::isRunning) - 1), now, out);
    }

    /** Records the arrival of a chunk. */
    void progressed(long sequence, long now) {
        if (sequence == next()) {
            progress.progressed(now);
            requests.progressed(now);
        }
    }

    /** Returns whether an advertised message is still outstanding, and the stream has recently made progress. */
    public boolean isComing(long sequence, long now) {
        return isOpen()
                && next() <= sequence
                && sequence <= knownLast
                && now - progress.progressAt() < Limits.MAX_BACKOFF_NANOS;
    }

    @Override
    public int offered(long sequence, long now) {
        Transfer transfer = large.find(sequence);
        return transfer == null ? super.largeLength(sequence) : transfer.isComing(now) ? transfer.length() : 0;
    }

    @Override
    public int largeLength(long sequence) {
        Transfer transfer = large.find(sequence);
        return transfer == null || transfer.isTooLong() ? super.largeLength(sequence) : transfer.length();
    }

    @Override
    public Bytes largeHeaders(long sequence) {
        Transfer transfer = large.find(sequence);
        return transfer == null ? super.largeHeaders(sequence) : transfer.headers();
    }

    @Override
    public @Nullable Bytes part(long sequence, int offset, int length) {
        Transfer transfer = large.find(sequence);
        return transfer == null ? super.part(sequence, offset, length) : transfer.part(offset, length);
    }

    /** Applies a state sent by the publisher. */
    void learn(StreamState state, long now, Effects out) {
        onAdvertised(state.start(), state.last(), settings.pullDelay().toNanos(), now, out);
        // Requested messages may still be in flight, so leave them to the response.
        long asked = Math.min(holes.firstAsked(), large.first(Transfer::isUnfinished));
        abandon(Math.min(state.retained(), asked) - 1, now, out);
    }

    /**
     * Applies an advertised position.
     *
     * @param start where the stream starts, if it is not yet open
     * @param last the advertised position
     * @param timeout how long to wait for missing messages before requesting them
     * @param now the current time
     * @param out receives the effects
     * @return whether the position is beyond what was known
     */
    boolean onAdvertised(long start, long last, long timeout, long now, Effects out) {
        if (!isOpen()) {
            open(start, now, out);
        }
        boolean isNews = last > knownLast;
        if (isNews) {
            holes.add(knownLast + 1, last, now + timeout);
            knownLast = last;
        }
        return isNews;
    }

    private void open(long start, long now, Effects out) {
        // Buffered messages were meant for this member, whatever the start: the publisher may have evicted its reader
        // and created a new one since.
        progress.beginWith(Math.min(start, held.first()));
        progress.progressed(now);
        progress.unretainedAt = now;
        knownLast = Math.max(knownLast, next() - 1);
        for (Range missing : held.absent(next(), knownLast)) {
            holes.add(missing.from(), missing.to(), now + settings.pullDelay().toNanos());
        }
        out.note(ProtocolEvent.STREAM_OPENED);
        progress.drain(now, out);
    }

    /**
     * Reports everything missing up to a sequence as gaps. A publisher evicts messages in order, so what is
     * unrecoverable is always a prefix.
     */
    void abandon(long to, long now, Effects out) {
        while (next() <= to) {
            long end = Math.min(to, held.firstWhole() - 1);
            holes.remove(next(), end, now);
            held.drop(end + 1);
            progress.gap(end, out);
            if (isMuted) {
                progress.progressed(now); // a resume must not skip what follows this gap
            }
            progress.drain(now, out);
        }
        knownLast = Math.max(knownLast, next() - 1);
    }

    /**
     * Ends the stream of a departed publisher: reports missing messages as gaps, and delivers the buffered ones.
     *
     * @return false if the stream has no state worth keeping
     */
    boolean end(long now, Effects out) {
        if (!isOpen() && knownLast == 0) {
            progress.settled(1);
            return false;
        }
        giveUp(now, out);
        abandon(knownLast, now, out);
        return true;
    }

    /** Reports the first hole as a gap because no peer can repair it, and delivers what was buffered behind it. */
    void giveUp(long now, Effects out) {
        if (isOpen()) {
            abandon(Math.min(knownLast, held.first() - 1), now, out);
        } else if (knownLast > 0) {
            // The start can never be learned, and may have been the first message.
            long first = Math.min(held.first(), knownLast + 1);
            if (first > 1) {
                out.add(new Effect.Gap(topic(), origin(), 1, first - 1));
                out.note(ProtocolEvent.GAP_ANNOUNCED);
            }
            large.settle(first);
            open(first, now, out);
        }
    }

    /** Forgets advertised messages that no peer has, without a gap. They are still accepted if they arrive. */
    void discardAdvertised(long now) {
        holes.remove(next(), knownLast, now);
        knownLast = next() - 1;
    }
}
