package dev.grapevine.protocol.health;

import java.util.Arrays;

/**
 * Decides how far this member blames its own lack of CPU for slow answers, rather than its links or its peers. Repairs
 * cost CPU. If each late answer started one, they would sustain the overload that made it late. This extends the idea
 * of Lifeguard's local health from probes to links.
 *
 * <p>The result is a level from 0 to {@value #MAX_LEVEL}. If three of the last five timers were at least 100 ms late, the
 * level is 1, and one more for each further 250 ms. It rises at once. It falls by one every two seconds, or every four
 * while one of those timers was late. At level {@code k}, timeouts and gossip rounds last {@code k + 1} times as long,
 * and the budgets of repairs are divided by {@code 2^k}.
 *
 * <p>Slow peers do not count: a network fault makes them slow too, and needs its repairs at full speed.
 */
public final class OverloadDetector {

    static final int MAX_LEVEL = 8;

    private static final long MIN_DELAY_NANOS = 100_000_000L;
    private static final long STEP_NANOS = 250_000_000L;
    private static final long DECAY_NANOS = 2_000_000_000L;

    private final long tickNanos;
    private final long[] timerDelays = new long[5];
    private int nextTimer;
    private long tickDue;
    private int measured;
    private int level;
    private long decayAt;

    public OverloadDetector(long tickNanos, long now) {
        this.tickNanos = tickNanos;
        this.tickDue = now + tickNanos;
    }

    /** Records the plan for the next tick. Work that is due does not postpone an earlier plan. */
    public void planned(long wait, long now) {
        if (wait > tickNanos || now + wait - tickDue < 0) {
            tickDue = now + wait;
        }
    }

    public void ticked(long now) {
        long delay = now - tickDue;
        tickDue = now + tickNanos;
        timerDelays[nextTimer] = delay;
        nextTimer = (nextTimer + 1) % timerDelays.length;
        if (delay >= MIN_DELAY_NANOS) {
            long[] sorted = timerDelays.clone();
            Arrays.sort(sorted);
            long steps = Math.floorDiv(sorted[sorted.length / 2] - MIN_DELAY_NANOS, STEP_NANOS) + 1;
            measured = (int) Math.max(measured, Math.min(MAX_LEVEL, steps));
        }
    }

    /** Returns whether the level has changed. It changes only here, because the cores' deadlines depend on it. */
    public boolean update(long now) {
        int before = level;
        if (measured >= level || now - decayAt >= 0) {
            level = Math.max(measured, level - 1);
            // The level lowers the load, so mostly punctual timers do not show that the overload has ended.
            boolean isPunctual = Arrays.stream(timerDelays).allMatch(delay -> delay < MIN_DELAY_NANOS);
            decayAt = now + (isPunctual ? 1 : 2) * DECAY_NANOS;
        }
        measured = 0;
        return level != before;
    }

    public int level() {
        return level;
    }
}
