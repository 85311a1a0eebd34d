package dev.grapevine.protocol.health;

import dev.grapevine.protocol.peer.IdleBudget;
import java.util.Arrays;

/**
 * Decides how far this member blames its own lack of CPU for slow answers, rather than its links or its peers. Repairs
 * cost CPU. If each late answer started one, they would sustain the overload that made it late. This extends the idea
 * of Lifeguard's local health from probes to links.
 *
 * <p>The result is a level from 0 to {@value #MAX_LEVEL}, which follows the median delay of the last five timers. A delay
 * of 100 ms is level 1, and each further 250 ms adds one. In a large cluster, a member is saturated long before its
 * timers are that late, so a delay of 20 ms or more is multiplied by the cluster's {@link IdleBudget#stretch}.
 *
 * <p>The level rises at once. It falls by one every two seconds, or every six while one of those timers was late. At
 * level {@code k}, timeouts and gossip rounds last {@code k + 1} times as long, and the budgets of repairs are divided by
 * {@code 2^k}.
 *
 * <p>Slow peers do not count: a network fault makes them slow too, and needs its repairs at full speed.
 */
public final class OverloadDetector {

    static final int MAX_LEVEL = 8;

    private static final long MIN_DELAY_NANOS = 20_000_000L;
    private static final long FIRST_STEP_NANOS = 100_000_000L;
    private static final long STEP_NANOS = 250_000_000L;
    private static final long DECAY_NANOS = 2_000_000_000L;

    private final long tickNanos;
    private final long[] timerDelays = new long[5];
    private int nextTimer;
    private long tickDue;

    /** The highest median of the delays since the last update. */
    private long medianDelay;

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
            medianDelay = Math.max(medianDelay, sorted[sorted.length / 2]);
        }
    }

    /**
     * Applies the measurements. The level changes only here, because the cores' deadlines depend on it.
     *
     * @param others the number of other members
     * @return whether the level has changed
     */
    public boolean update(int others, long now) {
        int measured = levelOf(medianDelay, others);
        medianDelay = 0;
        int before = level;
        if (measured >= level || now - decayAt >= 0) {
            level = Math.max(measured, level - 1);
            // The level lowers the load, so mostly punctual timers do not show that the overload has ended.
            boolean isPunctual = Arrays.stream(timerDelays).allMatch(delay -> levelOf(delay, others) == 0);
            decayAt = now + (isPunctual ? 1 : 3) * DECAY_NANOS;
        }
        return level != before;
    }

    private static int levelOf(long delay, int others) {
        long weighted = delay < MIN_DELAY_NANOS ? 0 : delay * IdleBudget.stretch(others);
        return (int) Math.min(MAX_LEVEL, Math.floorDiv(weighted - FIRST_STEP_NANOS, STEP_NANOS) + 1);
    }

    public int level() {
        return level;
    }
}
