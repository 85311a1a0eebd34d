package dev.grapevine.runtime;

import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.time.ClockAnchor;
import dev.grapevine.protocol.time.ClockCore;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * The source of one node's time: the system clock, as the {@link ClockCore} corrects it. Read from any thread.
 *
 * @hidden
 */
@NullMarked
public final class NodeClock {

    private final LongSupplier nanos;
    private final LongSupplier systemMillis;
    private volatile ClockAnchor anchor = ClockAnchor.NONE;

    NodeClock(LongSupplier nanos, LongSupplier systemMillis) {
        this.nanos = nanos;
        this.systemMillis = systemMillis;
    }

    /** Applies the core's latest decision. Runs on the event loop after every step. */
    @SuppressWarnings("ReferenceEquality") // avoids a volatile write
    public void follow(ClockAnchor latest) {
        if (anchor != latest) {
            anchor = latest;
        }
    }

    /** Returns the node's time, in milliseconds since 1970. */
    public long wallMillis() {
        return corrected(systemMillis.getAsLong());
    }

    /** Returns the uncorrected clock, which also advances while the machine is suspended. */
    public long systemMillis() {
        return systemMillis.getAsLong();
    }

    /** Returns the milliseconds that the node adds to the system clock. */
    public long correction() {
        long system = systemMillis.getAsLong();
        return corrected(system) - system;
    }

    Time now() {
        long now = nanos.getAsLong();
        long system = systemMillis.getAsLong();
        return new Time(now, anchor.timeAt(now, system), system);
    }

    private long corrected(long system) {
        ClockAnchor current = anchor;
        return current.confirms(system) ? system : current.timeAt(nanos.getAsLong(), system);
    }
}
