package dev.grapevine.protocol;

import dev.grapevine.internal.Invariants;
import dev.grapevine.protocol.step.Time;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Tracks whether an input has reached some related cores, and keeps their deadline until one does. */
final class CoreGroup {
    private final String name;
    private final ToLongFunction<Time> untilTick;

    private boolean isTouched;

    /** When the cores answered {@link #plannedWait}, or null if they may have changed since. */
    private @Nullable Time plannedAt;

    private long plannedWait;

    CoreGroup(String name, ToLongFunction<Time> untilTick) {
        this.name = name;
        this.untilTick = untilTick;
    }

    /** Records that the current step may change these cores. */
    void touch() {
        isTouched = true;
        plannedAt = null;
    }

    boolean isTouched() {
        return isTouched;
    }

    void endStep() {
        isTouched = false;
    }

    /** Returns the nanoseconds until these cores need a tick; not positive if it is due. */
    long untilTick(Time now) {
        if (plannedAt == null) {
            plannedAt = isTouched ? null : now; // the rest of the step may move the deadline
            plannedWait = Math.max(0, untilTick.applyAsLong(now));
            return plannedWait;
        }
        long elapsed = now.nanos() - plannedAt.nanos();
        assert Invariants.UNCHECKED || isPlanCurrent(plannedAt, elapsed)
                : "The cores of " + name + " have work that no input announced";
        return plannedWait - elapsed;
    }

    /** Disregards jumps of the wall clock, which only the next full round notices. */
    private boolean isPlanCurrent(Time from, long elapsed) {
        Time now = new Time(from.nanos() + elapsed, from.wallMillis() + elapsed / 1_000_000);
        return plannedWait - elapsed <= Math.max(0, untilTick.applyAsLong(now));
    }
}
