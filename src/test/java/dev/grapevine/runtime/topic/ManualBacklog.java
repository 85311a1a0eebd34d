package dev.grapevine.runtime.topic;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.support.CommandQueue;
import org.jspecify.annotations.NullMarked;

/** A backlog whose clock and ticks the test drives. */
@NullMarked
final class ManualBacklog {

    static final int BUDGET = 1 << 30;

    private static final long TICK_NANOS = 50_000_000L;

    private long now = Long.MAX_VALUE - TICK_NANOS; // the clock may overflow

    final Backlog backlog = new Backlog(BUDGET, new CommandQueue(), () -> now, GrapevineObserver.NONE);

    /** Ticks only while the backlog asks for it, so that a forgotten timer shows. */
    void advance(long millis) {
        for (long passed = 0; passed < millis * 1_000_000; passed += TICK_NANOS) {
            now += TICK_NANOS;
            if (backlog.needsTicks()) {
                backlog.tick();
            }
        }
    }

    void elapse(long millis) {
        now += millis * 1_000_000;
    }

    /** Lets time pass as for a paused process. */
    void pause(long millis) {
        elapse(millis);
        backlog.tick();
    }

    void endGrace() {
        advance(BurstBuffer.GRACE_NANOS / 1_000_000);
    }
}
