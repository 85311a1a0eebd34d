package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.internal.Backoffs;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.BroadcastTree;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Neighbours;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.RequestBudget;
import dev.grapevine.protocol.topics.stream.Topology;

/**
 * Repairs streams in partial-view mode by asking one neighbour after another, starting with the one that advertised the
 * missing messages. If the tree has delivered nothing after them, the first request also grafts the link (Plumtree). A
 * loss between two received messages leaves the tree unchanged.
 *
 * <p>A neighbour responds that it has evicted the messages, or has not received them yet. If all have evicted them,
 * they become a gap. Otherwise the neighbours may be repairing too, so all are asked again, for up to
 * {@link Limits#REPAIR_ROUNDS} rounds with exponential backoff. The limit is halved if some have evicted the messages.
 * It is doubled if some do not respond, or if the publisher is present and the hole is an announced large message or
 * the tail of the stream.
 *
 * <p>After the last round the hole becomes a gap, with one exception: a tail of more than {@link Limits#PULL_MESSAGES}
 * messages from a present publisher is discarded as implausible, so that forged sequences cannot end a stream.
 *
 * <p>Before any gap, the {@link PublisherRepair} may take the stream on. The rounds then continue until the publisher is
 * linked or given up.
 *
 * <p>A neighbour that advertises the messages during a backoff is asked immediately; otherwise a late message would
 * wait for one backoff at every member downstream. Responses during a backoff do not count towards a round.
 */
final class NeighbourRepair {

    private final Pacer pacer;
    private final Topology topology;
    private final Neighbours neighbours;
    private final BroadcastTree tree;
    private final RequestBudget allowance;
    private final PublisherRepair publishers;

    NeighbourRepair(
            Pacer pacer, Topology topology, BroadcastTree tree, RequestBudget allowance, PublisherRepair publishers) {
        this.pacer = pacer;
        this.topology = topology;
        this.neighbours = topology.neighbours();
        this.tree = tree;
        this.allowance = allowance;
        this.publishers = publishers;
    }

    /** Sends the requests that are due. */
    void ask(InboundStream stream, long now, Effects out) {
        if (stream.asksPublisher) {
            stream.requests().ask(stream.origin(), now, allowance, out);
            return;
        }
        RepairRound round = stream.requests().round();
        round.setFront(stream.next(), now);
        Neighbour target = round.target(neighbours, stream.edges().parent());
        if (target != null && stream.requests().ask(target.origin(), now, allowance, out)) {
            stream.edges().asked(target.slot(), now);
            if (stream.isOpen() && stream.lacksTail()) {
                tree.graft(stream, target, out);
            }
        }
    }

    void tick(InboundStream stream, long now, Effects out) {
        if (stream.asksPublisher) {
            stream.requests().tick(now, allowance, out);
            return;
        }
        RepairRound round = stream.requests().round();
        round.setFront(stream.next(), now);
        Neighbour target = round.target(neighbours, stream.edges().parent());
        if (target == null) {
            conclude(stream, round, now, out);
        } else if (stream.requests().isOverdue(now) && round.isStuck(now, pacer.retryNanos())) {
            if (!pausesAgain(stream, now)) {
                round.unanswered(target);
                next(stream, target, Long.MAX_VALUE, now, out);
            }
        }
        ask(stream, now, out);
    }

    /** Prefers a neighbour that advertised missing messages, unless a request is in flight. */
    void onAdvertised(InboundStream stream, Neighbour from) {
        if (!stream.requests().isAsking()) {
            stream.requests().round().prefer(from);
        }
    }

    /** Handles a neighbour advertising the first missing message. */
    void onAvailable(InboundStream stream, Neighbour neighbour, long now) {
        RepairRound round = stream.requests().round();
        round.setFront(stream.next(), now);
        if (!stream.asksPublisher && round.onAvailable(neighbour, now)) {
            stream.requests().rescheduleAll(now);
        }
    }

    /**
     * Resumes the backoff, if there is one, after an empty response. Counting it as a round would let a peer that
     * advertises and withdraws messages exhaust the rounds quickly, and turn a late message into a gap.
     */
    private boolean pausesAgain(InboundStream stream, long now) {
        RepairRound round = stream.requests().round();
        boolean isPausing = round.isPausing(now);
        if (isPausing) {
            stream.requests().rescheduleAll(round.expediteNext(neighbours) ? now : round.pausedUntil());
        }
        return isPausing;
    }

    /** Handles a neighbour that is behind ({@code goneTo} is 0), or has evicted the messages up to {@code goneTo}. */
    void refused(InboundStream stream, Neighbour by, long goneTo, long now, Effects out) {
        RepairRound round = stream.requests().round();
        round.setFront(stream.next(), now);
        if (!stream.asksPublisher && round.isAsked(by) && !pausesAgain(stream, now)) {
            round.answeredEmpty(by, goneTo);
            next(stream, by, goneTo == 0 ? Long.MAX_VALUE : goneTo, now, out);
        }
    }

    /** Handles a neighbour that stopped serving the next large message, or has evicted it. */
    void interrupted(InboundStream stream, Neighbour by, long goneTo, long now) {
        RepairRound round = stream.requests().round();
        round.setFront(stream.next(), now);
        if (!pausesAgain(stream, now)) {
            round.answeredEmpty(by, goneTo);
        }
    }

    /** Redirects the requests up to a sequence to the next neighbour. */
    private void next(InboundStream stream, Neighbour by, long to, long now, Effects out) {
        RepairRound round = stream.requests().round();
        stream.requests().reschedule(to, now);
        if (round.target(neighbours, by.slot()) == null) {
            conclude(stream, round, now, out);
        }
    }

    private void conclude(InboundStream stream, RepairRound round, long now, Effects out) {
        long gone = Math.min(round.goneTo(), stream.knownLast());
        boolean isBeyondRepair = stream.isOpen() && gone >= stream.next() && !publishers.takeOn(stream, gone, now);
        if (isBeyondRepair) {
            stream.abandon(gone, now, out);
            return;
        }
        if (round.isAnyEvicted()) {
            turnsToPublisher(stream, now, out); // after the last round it may have evicted the messages too
        }
        // Wait longer for a large message, which a neighbour may still be fetching, and for the tail of a stream, which
        // blocks no later messages.
        boolean extended = (stream.large().find(stream.next()) != null || stream.lacksTail())
                && topology.isPresent(stream.origin());
        if (round.isLast(extended) && !turnsToPublisher(stream, now, out)) {
            round.waitedTo(stream.knownLast());
            giveUp(stream, now, out);
        } else {
            int doublings = Math.min(round.rounds() - 1, 10);
            round.pause(now + Backoffs.exponential(pacer.failoverNanos(), doublings, Limits.MAX_BACKOFF_NANOS));
            stream.requests().rescheduleAll(round.pausedUntil());
        }
    }

    private boolean turnsToPublisher(InboundStream stream, long now, Effects out) {
        boolean isTakenOn = !isImplausible(stream) && publishers.takeOn(stream, stream.knownLast(), now);
        if (isTakenOn) {
            stream.onAdvertised(1, 0, 0, now, out); // if no neighbour knows the start, it may be the first message
        }
        return isTakenOn;
    }

    private boolean isImplausible(InboundStream stream) {
        return stream.isOpen()
                && stream.lacksTail()
                && stream.knownLast() - stream.next() >= Limits.PULL_MESSAGES
                && topology.isPresent(stream.origin());
    }

    private void giveUp(InboundStream stream, long now, Effects out) {
        if (isImplausible(stream)) {
            String range = stream.next() + " to " + stream.knownLast() + " of " + stream.topic();
            stream.discardAdvertised(now);
            out.add(new Effect.Rejected(
                    RejectReason.INVALID_RANGE, null, "No neighbour has the advertised range " + range));
        } else {
            stream.giveUp(now, out);
        }
    }

    /** Redirects the requests that were sent over a closed link. */
    void linkDown(InboundStream stream, Neighbour neighbour, long now) {
        RepairRound round = stream.requests().round();
        if (round.isAsked(neighbour)) {
            stream.requests().reschedule(Long.MAX_VALUE, now);
        }
        round.forget(neighbour.slot());
    }
}
