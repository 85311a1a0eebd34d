package dev.grapevine.simulation.network;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** The current latency, bandwidth and faults of the simulated network. Hosts are numbered from 0. */
public final class NetworkConditions {

    static final long UNLIMITED = Long.MAX_VALUE;

    static final Duration LONGEST = Duration.ofMinutes(1);

    private final RandomGenerator random;
    private final Map<Long, Long> sent = new HashMap<>();
    private final TreeMap<Long, Integer> blocked = new TreeMap<>();
    private final TreeMap<Long, Integer> rejected = new TreeMap<>();
    private long latency = Duration.ofNanos(500_000).toNanos();
    private long jitter = latency;
    private long bytesPerSecond = UNLIMITED;
    private double loss;
    private double duplication;
    private double reordering;

    NetworkConditions(RandomGenerator random) {
        this.random = random;
    }

    public void latency(Duration base, Duration spread) {
        if (base.isNegative()
                || base.isZero()
                || spread.isNegative()
                || base.plus(spread).compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    "Latency must be positive, jitter must not be negative, and their sum must be at most " + LONGEST
                            + ", but they were " + base + " and " + spread);
        }
        latency = base.toNanos();
        jitter = spread.toNanos();
    }

    public void bandwidth(long value) {
        bytesPerSecond = checkedBandwidth(value);
    }

    static long checkedBandwidth(long value) {
        if (value < 1) {
            throw new IllegalArgumentException("bandwidth must be at least 1 byte per second, but was " + value);
        }
        return value;
    }

    /** Returns the time to transmit this many bytes, in nanoseconds. */
    long onTheWire(int bytes) {
        return onTheWire(bytes, bytesPerSecond);
    }

    static long onTheWire(int bytes, long bytesPerSecond) {
        return bytesPerSecond == UNLIMITED ? 0 : (long) (bytes * 1e9 / bytesPerSecond);
    }

    public void loss(double probability) {
        loss = checked(probability);
    }

    public void duplication(double probability) {
        duplication = checked(probability);
    }

    public void reordering(double probability) {
        reordering = checked(probability);
    }

    static double checked(double probability) {
        if (!(probability >= 0 && probability <= 1)) {
            throw new IllegalArgumentException("probability must be between 0 and 1, but was " + probability);
        }
        return probability;
    }

    /** Blocks a direction. Blocks are counted, and the direction reopens when all have been lifted. */
    public void block(int from, int to) {
        add(blocked, from, to);
    }

    public void unblock(int from, int to) {
        remove(blocked, from, to);
    }

    /** Like {@link #block}, but connections are actively refused. */
    public void reject(int from, int to) {
        add(rejected, from, to);
    }

    public void unreject(int from, int to) {
        remove(rejected, from, to);
    }

    private static void add(Map<Long, Integer> directions, int from, int to) {
        directions.merge(key(from, to), 1, Integer::sum);
    }

    private static void remove(Map<Long, Integer> directions, int from, int to) {
        directions.computeIfPresent(key(from, to), (direction, count) -> count == 1 ? null : count - 1);
    }

    /** Restores the initial conditions, except for the latency. */
    public void heal() {
        blocked.clear();
        rejected.clear();
        bytesPerSecond = UNLIMITED;
        loss = 0;
        duplication = 0;
        reordering = 0;
    }

    boolean isBlocked(int from, int to) {
        return !blocked.isEmpty() && blocked.containsKey(key(from, to));
    }

    boolean isRejected(int from, int to) {
        return !rejected.isEmpty() && rejected.containsKey(key(from, to));
    }

    void sent(int from, int to, int bytes) {
        sent.merge(key(from, to), (long) bytes, Long::sum);
    }

    public long bytesSent(int from, int to) {
        return sent.getOrDefault(key(from, to), 0L);
    }

    private static long key(int from, int to) {
        return ((long) from << 32) | to;
    }

    boolean happens(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    boolean loses() {
        return happens(loss);
    }

    boolean isLossy() {
        return loss > 0;
    }

    boolean duplicates() {
        return happens(duplication);
    }

    boolean reorders() {
        return happens(reordering);
    }

    /** Draws the latency of one transmission, in nanoseconds. */
    long draw() {
        return latency + (jitter == 0 ? 0 : random.nextLong(jitter));
    }

    /** Draws a random offset within an interval, in nanoseconds. */
    long within(Duration interval) {
        return random.nextLong(interval.toNanos());
    }
}
