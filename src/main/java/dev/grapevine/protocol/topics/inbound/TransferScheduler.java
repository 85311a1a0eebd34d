package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Range;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Fetches announced large messages. This is lazy push, like Plumtree's IHAVE; the IDONTWANT of Vyzovitis et al.,
 * "GossipSub", 2020, is unnecessary because a large message is never pushed.
 *
 * <p>Each message is fetched from one of its holders, with {@link Limits#CHUNKS_IN_FLIGHT} chunks in flight. If the
 * holder stalls, the next one resumes at the same chunk. That also happens if it sends less than
 * {@link Limits#SLOW_BYTES} in {@link Limits#SLOW_NANOS} and another is available; the period doubles once all have
 * been too slow. With no holder left, the message becomes an ordinary hole.
 *
 * <p>At most {@link Limits#TRANSFERS} transfers run at a time, not counting slow ones, and
 * {@link Limits#TRANSFERS_PER_PEER} per peer. Streams are served round-robin, lowest sequence first. A transfer starts
 * when its remaining bytes fit into the reorder budget. One transfer may exceed the budget: either the next message of
 * its stream, since the budget may be held by messages buffered behind it, or one for a replay, which need not wait for
 * others.
 */
final class TransferScheduler {

    /** Receives the events of transfers that affect their streams. */
    interface Owner {
        /** Called after each change to a stream. */
        void follow(InboundStream stream, long now, Effects out);

        /**
         * Called when a message has become a hole again.
         *
         * @param stream its stream
         * @param sequence its sequence
         * @param by the last holder that failed
         * @param goneTo the sequence up to which that holder has evicted the stream, or 0 if it did not say
         * @param now the current time
         */
        void interrupted(InboundStream stream, long sequence, Origin by, long goneTo, long now);
    }

    private final ByteBudget budget;
    private final Owner owner;
    private final Set<Transfer> running = new LinkedHashSet<>();
    private final ArrayDeque<InboundStream> waiting = new ArrayDeque<>();

    /** The number of chunks that each peer was asked for and has not sent, including those of abandoned requests. */
    private final Map<Origin, Long> unanswered = new HashMap<>();

    private @Nullable Transfer overBudget;

    TransferScheduler(ByteBudget budget, Owner owner) {
        this.budget = budget;
        this.owner = owner;
    }

    /** Returns whether no transfer is running or queued. */
    boolean isIdle() {
        return running.isEmpty() && waiting.isEmpty();
    }

    boolean anyQueued(Predicate<InboundStream> which) {
        return waiting.stream()
                .anyMatch(stream -> which.test(stream) && stream.large().firstWaiting() != null);
    }

    /** Adds a holder for an announcement that the stream has accepted, and starts the transfer if possible. */
    void announced(Origin from, Announcement announcement, InboundStream stream, long now, Effects out) {
        Transfer transfer = stream.large().find(announcement.sequence());
        if (transfer == null || !transfer.isUnfinished()) {
            return;
        }
        if (transfer.length() != announcement.length()) {
            reject(
                    RejectReason.INVALID_RANGE,
                    from,
                    "Conflicting length announced for a message: " + announcement.length(),
                    out);
            return;
        }
        transfer.offeredBy(from);
        enlist(stream);
        begin(now, out);
    }

    private void enlist(InboundStream stream) {
        if (!stream.awaitsTransfers) {
            stream.awaitsTransfers = true;
            waiting.addLast(stream);
        }
    }

    /** Starts the queued transfers that the limits allow. */
    private void begin(long now, Effects out) {
        running.removeIf(transfer -> !transfer.isRunning());
        if (overBudget != null && overBudget.isOver()) {
            overBudget = null;
        }
        if (waiting.isEmpty()) {
            return;
        }
        int left = Math.min(waiting.size(), Limits.TRANSFER_SCAN);
        long places = Limits.TRANSFERS
                - running.stream().filter(transfer -> !transfer.isSlow(now)).count();
        for (; left > 0 && places > 0; left--) {
            InboundStream stream = waiting.removeFirst();
            Transfer transfer = stream.large().firstWaiting();
            if (transfer == null) {
                stream.awaitsTransfers = false;
                continue;
            }
            waiting.addLast(stream);
            Origin holder = transfer.holder();
            if (holder != null && isFree(holder) && reserve(transfer)) {
                places--;
                running.add(transfer);
                transfer.begin(now);
                ask(transfer, holder, out);
            }
        }
    }

    private boolean isFree(Origin holder) {
        long busy = running.stream()
                .filter(transfer -> holder.equals(transfer.holder()))
                .count();
        return busy < Limits.TRANSFERS_PER_PEER;
    }

    private boolean reserve(Transfer transfer) {
        if (budget.reserve(transfer.length() - transfer.reserved())) {
            transfer.reserved(transfer.length());
            return true;
        }
        Transfer other = overBudget;
        boolean isFree = other == null || !other.isRunning();
        boolean mayExceedBudget = isFree
                && (transfer.isForReplay()
                        || transfer.sequence() == transfer.stream().next());
        if (mayExceedBudget) {
            if (other != null && other != transfer) {
                fitIn(other);
            }
            overBudget = transfer;
            return true;
        }
        return false;
    }

    /** Keeps the chunks of an over-budget transfer only if they fit into the budget now. */
    private void fitIn(Transfer transfer) {
        if (!transfer.isUnfinished() && !transfer.isSuspended()) {
            return;
        }
        if (budget.reserve(transfer.received() - transfer.reserved())) {
            transfer.reserved(transfer.received());
        } else {
            budget.release(transfer.reserved());
            transfer.reserved(0);
            transfer.discardChunks();
        }
    }

    private void ask(Transfer transfer, Origin holder, Effects out) {
        for (ChunkRequest next = transfer.next(holder); next != null; next = transfer.next(holder)) {
            out.add(new Effect.Send(holder, Lane.CONTROL, next));
            unanswered.merge(holder, 1L, Long::sum);
        }
    }

    /** Fetches a settled message for a replay. */
    void fetchForReplay(Origin from, Announcement announcement, InboundStream stream, long now, Effects out) {
        if (stream.large().fetchForReplay(announcement)) {
            announced(from, announcement, stream, now, out);
        }
    }

    /** Handles a chunk, and returns its transfer, or null if the chunk was discarded. */
    @Nullable Transfer chunk(Origin from, Chunk chunk, @Nullable InboundStream stream, long now, Effects out) {
        Transfer transfer = stream == null ? null : stream.large().find(chunk.sequence());
        boolean isAnswer = unanswered.containsKey(from);
        unanswered.computeIfPresent(from, (peer, count) -> count > 1 ? count - 1 : null);
        if (transfer == null
                || transfer.isWhole()
                || !transfer.wasAsked(from)
                || (transfer.fits(chunk) && transfer.has(chunk))) {
            if (!isAnswer) { // a slow peer answers both a request and its repetition
                reject(RejectReason.UNREQUESTED_CHUNK, from, "Unrequested chunk of message " + chunk.sequence(), out);
            }
        } else if (!transfer.fits(chunk)) {
            String detail = "Invalid chunk of " + chunk.bytes().length() + " bytes at offset " + chunk.offset();
            reject(RejectReason.INVALID_RANGE, from, detail, out);

        } else if (!resumed(transfer, from, now) || !fitsBudget(transfer, chunk)) {
            String detail = "Chunk of message " + chunk.sequence() + " dropped: the reorder buffer is full";
            reject(RejectReason.REORDER_OVERFLOW, from, detail, out);
        } else {
            take(transfer, chunk, now, out);
            return transfer;
        }
        return null;
    }

    /** Resumes a suspended transfer when a late chunk arrives; returns false if there is no capacity. */
    private boolean resumed(Transfer transfer, Origin from, long now) {
        if (!transfer.isPlaced() && !transfer.isForReplay()) {
            if (!transfer.stream().large().place(transfer, now)) {
                return false;
            }
            transfer.offeredBy(from);
            enlist(transfer.stream());
        }
        return true;
    }

    /** Reserves budget for a late chunk of a stopped transfer, which has no reservation. */
    private boolean fitsBudget(Transfer transfer, Chunk chunk) {
        if (transfer.isRunning()) {
            return true;
        }
        int length = chunk.bytes().length();
        if (!budget.reserve(length)) {
            return false;
        }
        transfer.reserved(transfer.reserved() + length);
        return true;
    }

    private void take(Transfer transfer, Chunk chunk, long now, Effects out) {
        InboundStream stream = transfer.stream();
        if (transfer.take(chunk, now)) {
            stream.progressed(transfer.sequence(), now);
        }
        Origin holder = transfer.holder();
        if (transfer.isWhole()) {
            transfer.stop();
            out.note(ProtocolEvent.TRANSFER_COMPLETED);
            if (transfer.isForReplay()) {
                stream.large().forget(transfer);
            } else {
                stream.arrived(now, out);
                owner.follow(stream, now, out);
            }
            begin(now, out);
        } else if (!transfer.isRunning()) {
            begin(now, out);
        } else if (holder != null) { // possibly not the sender, if the chunk came late from a previous holder
            ask(transfer, holder, out);
        }
    }

    /** Handles a peer that has evicted a range of messages. */
    void unavailable(Origin from, InboundStream stream, Range gone, long now, Effects out) {
        for (Transfer transfer : stream.large().within(gone)) {
            if (transfer.isOfferedBy(from)) {
                withdraw(transfer, from, gone.to(), now, out);
            }
        }
        begin(now, out);
    }

    /** Withdraws a peer whose link is closed from a stream's transfers. */
    void linkDown(InboundStream stream, Origin peer, long now, Effects out) {
        for (Transfer transfer : stream.large().all()) {
            if (transfer.isOfferedBy(peer)) {
                withdraw(transfer, peer, 0, now, out);
            }
            transfer.forget(peer);
        }
        if (stream.awaitsTransfers) {
            begin(now, out);
        }
    }

    void memberGone(Origin member) {
        unanswered.remove(member);
    }

    private void withdraw(Transfer transfer, Origin by, long goneTo, long now, Effects out) {
        if (transfer.isRunning() && by.equals(transfer.holder())) {
            stop(transfer);
            out.note(ProtocolEvent.TRANSFER_INTERRUPTED);
        }
        transfer.withdrawnBy(by);
        if (transfer.holder() != null) {
            enlist(transfer.stream());
        } else if (transfer.isForReplay()) {
            transfer.stream().large().forget(transfer);
        } else if (transfer.isUnfinished()) {
            transfer.stream().large().suspend(transfer, now);
            owner.interrupted(transfer.stream(), transfer.sequence(), by, goneTo, now);
            owner.follow(transfer.stream(), now, out);
        }
    }

    /** Releases the budget of the missing chunks. Received ones stay, over budget until another transfer needs that. */
    private void stop(Transfer transfer) {
        transfer.stop();
        running.remove(transfer);
        if (transfer.reserved() >= transfer.received()) {
            budget.release(transfer.reserved() - transfer.received());
            transfer.reserved(transfer.received());
        } else if (transfer != overBudget) {
            fitIn(transfer);
        }
    }

    /** Turns a stream's transfers back into holes after a change of mode, since other peers serve them from now on. */
    void reschedule(InboundStream stream, long now) {
        for (Transfer transfer : stream.large().all()) {
            if (transfer.isUnfinished()) {
                if (transfer.isRunning()) {
                    stop(transfer);
                }
                transfer.forgetHolders();
                if (transfer.isForReplay()) {
                    stream.large().forget(transfer);
                    continue;
                }
                stream.large().suspend(transfer, now);
            }
        }
    }

    void tick(long now, Effects out) {
        for (Transfer transfer : List.copyOf(running)) {
            Origin holder = transfer.holder();
            if (holder != null && transfer.isRunning()) {
                if (transfer.isStalled(now)) {
                    stalled(transfer, holder, now, out);
                } else if (transfer.isSlow(now)) {
                    exchange(transfer, now, out);
                }
            }
        }
        begin(now, out);
    }

    /** Switches away from a slow holder, which could otherwise delay a message forever with an occasional chunk. */
    private void exchange(Transfer transfer, long now, Effects out) {
        for (Origin other : transfer.others()) {
            if (isFree(other)) {
                transfer.exchange(other, now);
                out.note(ProtocolEvent.TRANSFER_INTERRUPTED);
                ask(transfer, other, out);
                return;
            }
        }
    }

    private void stalled(Transfer transfer, Origin holder, long now, Effects out) {
        transfer.stalled();
        if (transfer.isForReplay() && !transfer.isBackoffExhausted()) {
            stop(transfer);
            enlist(transfer.stream());
            out.note(ProtocolEvent.TRANSFER_INTERRUPTED);
        } else {
            withdraw(transfer, holder, 0, now, out);
        }
    }

    private static void reject(RejectReason reason, Origin peer, String detail, Effects out) {
        out.add(new Effect.Rejected(reason, peer, detail));
    }
}
