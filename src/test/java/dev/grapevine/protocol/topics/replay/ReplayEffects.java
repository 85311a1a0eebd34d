package dev.grapevine.protocol.topics.replay;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.control;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.gap;
import static dev.grapevine.protocol.topics.Fixture.noted;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;

/** What one subscription that begins with what is retained is given, and what is asked for it; all of Ann's news. */
final class ReplayEffects {

    static final long SUB = 7;
    static final Effect WAITS = new Effect.ReplayAvailable(SUB);
    static final Effect CAUGHT_UP = new Effect.ReplayCaughtUp(SUB);

    private ReplayEffects() {}

    static Effect replayed(Origin origin, long first, long last) {
        return new Effect.Replayed(SUB, (Effect.Deliver) deliver(origin, first, last));
    }

    static Effect replayGap(Origin origin, long from, long to) {
        return new Effect.ReplayGap(SUB, (Effect.Gap) gap(origin, from, to));
    }

    static Effect query(Origin whom) {
        return control(whom, new StreamQuery(ANN, NEWS));
    }

    static Effect[] pull(Origin whom, long from, long to) {
        return new Effect[] {
            control(whom, new Pull(ANN, NEWS, from, to)), noted(ProtocolEvent.REPAIR_REQUESTED, to - from + 1)
        };
    }

    static Effect started(Origin origin, long first, long live) {
        return new Effect.ReplayStarted(SUB, NEWS, origin, first, live);
    }
}
