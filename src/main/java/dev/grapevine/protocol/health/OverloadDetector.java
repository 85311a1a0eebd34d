package dev.grapevine.protocol.health;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.IdleBudget;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides how far this member blames an overload for slow answers, rather than its links or its peers. Repairs cost CPU
 * on both sides. If each late answer started one, they would sustain the overload that made it late. This extends the
 * idea of Lifeguard's local health from probes to links.
 *
 * <p>The result is a level from 0 to {@value #MAX_LEVEL}. It is the higher of two measurements:
 *
 * <ul>
 *   <li><b>Late timers</b> show that this member is short of CPU. If three of the last five were at least 100 ms late,
 *       the level is 1, and one more for each further 250 ms.
 *   <li><b>Slow peers</b> have answered late, refuted a suspicion, or joined without linking yet. In a cluster of more
 *       than 16, each one beyond {@value #TOLERATED_PEERS} within 15 s adds a level.
 * </ul>
 *
 * <p>Silence counts for nothing, so a partition or a dead member is detected as fast as ever. Neither does a single pause
 * of this member, or one bad link. The level rises at once, and falls by one every two seconds. At level {@code k},
 * timeouts and gossip rounds last {@code k + 1} times as long, and the budgets of repairs are divided by {@code 2^k}.
 */
public final class OverloadDetector {

    static final int MAX_LEVEL = 8;
    static final int TOLERATED_PEERS = 4;

    private static final long MIN_DELAY_NANOS = 100_000_000L;
    private static final long STEP_NANOS = 250_000_000L;
    private static final long WINDOW_NANOS = 15_000_000_000L;
    private static final long DECAY_NANOS = 2_000_000_000L;

    private final long tickNanos;
    private final long[] timerDelays = new long[5];

    /** When each peer was last slow, oldest first. */
    private final Map<Origin, Long> slowPeers = new LinkedHashMap<>();

    private int nextTimer;
    private long tickDue;
    private int timerLevel;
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
            timerLevel = (int) Math.max(timerLevel, Math.min(MAX_LEVEL, steps));
        }
    }

    /** Records that a peer is alive, but slow. */
    public void slow(Origin peer, long now) {
        slowPeers.remove(peer);
        slowPeers.put(peer, now);
        if (slowPeers.size() > TOLERATED_PEERS + MAX_LEVEL) {
            slowPeers.remove(slowPeers.keySet().iterator().next());
        }
    }

    /**
     * Applies the measurements. The level changes only here, because the cores' deadlines depend on it.
     *
     * @param others the number of other members
     * @return whether the level has changed
     */
    public boolean update(int others, long now) {
        slowPeers.values().removeIf(at -> now - at >= WINDOW_NANOS);
        int measured = Math.max(timerLevel, others > IdleBudget.SMALL_MESH ? slowPeers.size() - TOLERATED_PEERS : 0);
        timerLevel = 0;
        int before = level;
        if (measured >= level || now - decayAt >= 0) {
            level = Math.max(measured, level - 1);
            decayAt = now + DECAY_NANOS;
        }
        return level != before;
    }

    public int level() {
        return level;
    }
}
