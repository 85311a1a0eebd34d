package dev.grapevine.protocol.calls;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.ArrayList;
import java.util.List;

/** The time and the outputs of the current step, shared by the parts of the {@link CallCore}. */
final class CallStep {

    /** Twice the longest time between the ticks of an idle member. */
    private static final long PAUSE_NANOS = 2_000_000_000L;

    /** How long after a pause a lost session is attributed to it. */
    private static final long AFTERMATH_NANOS = 5_000_000_000L;

    private final Effects out;
    private List<CallEvent> events = new ArrayList<>();
    private long now;
    private long wallMillis;
    private long pauseNanos;
    private long resumedAt;
    private boolean needsTick;
    private long tickAt;

    CallStep(Effects out) {
        this.out = out;
    }

    /** Returns whether this member was paused since the previous step, which matters only while it has sessions. */
    boolean begin(Time time, boolean hasSessions) {
        long gap = time.nanos() - now;
        now = time.nanos();
        wallMillis = time.wallMillis();
        boolean wasPaused = hasSessions && gap > PAUSE_NANOS;
        if (wasPaused) {
            pauseNanos = gap;
            resumedAt = now;
        }
        return wasPaused;
    }

    /** Returns the length of a pause that has just ended, as the detail of a failure; otherwise empty. */
    Bytes recentPause() {
        return pauseNanos == 0 || hasPassed(resumedAt + AFTERMATH_NANOS)
                ? Bytes.EMPTY
                : Bytes.utf8(pauseNanos / 1_000_000 + " ms");
    }

    long now() {
        return now;
    }

    long wallMillis() {
        return wallMillis;
    }

    boolean hasPassed(long deadline) {
        return now - deadline >= 0;
    }

    /** Asks for a tick no later than a deadline. Each tick forgets all deadlines, so their owners then ask again. */
    void tickBy(long deadline) {
        if (!needsTick || deadline - tickAt < 0) {
            needsTick = true;
            tickAt = deadline;
        }
    }

    /** Asks for the next tick, for work that polls a condition. */
    void tickSoon() {
        tickBy(now);
    }

    void beginTick() {
        needsTick = false;
    }

    long untilTick() {
        return needsTick ? Math.max(0, tickAt - now) : Long.MAX_VALUE;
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
