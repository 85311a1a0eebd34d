package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.Range;
import dev.grapevine.protocol.topics.stream.RequestBudget;
import org.jspecify.annotations.Nullable;

/** Sends the requests of one stream: queries for its start until that is known, and then pulls for its holes. */
final class StreamRequests {

    private final InboundStream stream;
    private final long pullDelay;
    private final ReorderBuffer held;
    private final Holes holes;
    private final StartQuery query;
    private @Nullable RepairRound round;

    StreamRequests(
            InboundStream stream,
            DisseminationSettings settings,
            Pacer pacer,
            ReorderBuffer held,
            Holes holes,
            long now) {
        this.stream = stream;
        this.pullDelay = settings.pullDelay().toNanos();
        this.held = held;
        this.holes = holes;
        this.query = new StartQuery(pacer, now);
    }

    /** Returns the selection of a neighbour to ask, created on first use. */
    RepairRound round() {
        RepairRound current = round;
        if (current == null) {
            current = new RepairRound();
            round = current;
        }
        return current;
    }

    /** Records progress on the next message, which shows that the selected neighbour is responding. */
    void progressed(long now) {
        if (round != null) {
            round.progressed(now);
        }
    }

    /** Returns whether any requested messages are outstanding. */
    boolean isAsking() {
        return holes.firstAsked() != Long.MAX_VALUE;
    }

    /** Reschedules all requests after the publisher has reconnected. */
    void linkUp(long now) {
        query.renew(now);
        holes.forgetRequests(now + pullDelay);
    }

    /** Cancels the requests up to a sequence, which will get no response, and schedules them for the given time. */
    void reschedule(long to, long due) {
        if (stream.isOpen()) {
            holes.forgetRequests(to, due);
        } else {
            query.renew(due);
        }
    }

    /** Schedules all requests for the given time: the end of a backoff, or now if a neighbour has the messages. */
    void rescheduleAll(long due) {
        holes.forgetRequests(due);
        query.notBefore(due);
    }

    /** Returns whether the response to the first request is overdue. */
    boolean isOverdue(long now) {
        return stream.isOpen() ? holes.isFirstOverdue(now) : query.isOverdue(now);
    }

    /**
     * Sends the requests that are due.
     *
     * @param target the peer to ask
     * @param now the current time
     * @param allowance the request budget
     * @param out receives the effects
     * @return whether any request was sent
     */
    boolean ask(Origin target, long now, RequestBudget allowance, Effects out) {
        int before = allowance.left();
        if (stream.isOpen()) {
            holes.ask(now, held, missing -> pull(target, missing, allowance, out));
        } else if (query.isDue(now) && allowance.take()) {
            out.add(new Effect.Send(target, Lane.CONTROL, new StreamQuery(stream.origin(), stream.topic())));
            query.sent(now);
        }
        return allowance.left() < before;
    }

    /** Repeats the overdue requests to the publisher, and then sends those that are due. */
    void tick(long now, RequestBudget allowance, Effects out) {
        holes.askAgain(now, missing -> pull(stream.origin(), missing, allowance, out));
        ask(stream.origin(), now, allowance, out);
    }

    private boolean pull(Origin target, Range missing, RequestBudget allowance, Effects out) {
        if (!allowance.take()) {
            return false;
        }
        Pull pull = new Pull(stream.origin(), stream.topic(), missing.from(), missing.to());
        out.add(new Effect.Send(target, Lane.CONTROL, pull));
        out.add(new Effect.Noted(ProtocolEvent.REPAIR_REQUESTED, missing.count()));
        return true;
    }
}
