package dev.grapevine.protocol.calls;

import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.List;

/** The time and the outputs of the current step, shared by the parts of the {@link CallCore}. */
final class CallStep {

    private final Effects out;
    private List<CallEvent> events = new ArrayList<>();
    private long now;

    CallStep(Effects out) {
        this.out = out;
    }

    void begin(Time time) {
        now = time.nanos();
    }

    long now() {
        return now;
    }

    boolean hasPassed(long deadline) {
        return now - deadline >= 0;
    }

    void emit(CallEvent event) {
        events.add(event);
    }

    void add(Effect effect) {
        out.add(effect);
    }

    void reject(RejectReason reason, Session session, String detail) {
        out.add(new Effect.Rejected(reason, session.peer.origin(), detail));
    }

    /** Publishes the events of the step as one effect. */
    void end() {
        if (!events.isEmpty()) {
            out.add(new Effect.Calls(events));
            events = new ArrayList<>();
        }
    }
}
