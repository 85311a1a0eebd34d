package dev.grapevine.simulation;

import static dev.grapevine.internal.Hashes.GOLDEN_GAMMA;
import static dev.grapevine.internal.Hashes.splitMix;

import java.util.random.RandomGenerator;

/**
 * A random generator that yields the same numbers for the same seed on every JDK.
 *
 * <p>It implements SplitMix64 (Steele, Lea, Flood, "Fast splittable pseudorandom number generators", 2014).
 *
 * <p>The JDK's own generators derive bounded numbers in ways that may change between releases.
 */
public final class SimulationRandom implements RandomGenerator {

    private long state;

    /**
     * Creates a generator.
     *
     * @param seed the same seed gives the same numbers
     */
    public SimulationRandom(long seed) {
        this.state = splitMix(seed);
    }

    /**
     * Creates a generator for one purpose, whose numbers do not depend on what other generators draw.
     *
     * @param seed the seed of the run
     * @param purpose a label; the same seed and label yield the same numbers
     * @return the generator
     */
    public static SimulationRandom derive(long seed, String purpose) {
        long mixed = seed;
        for (int i = 0; i < purpose.length(); i++) {
            mixed = splitMix(mixed * 31 + purpose.charAt(i));
        }
        return new SimulationRandom(mixed);
    }

    @Override
    public long nextLong() {
        state += GOLDEN_GAMMA;
        return splitMix(state);
    }

    @Override
    public int nextInt() {
        return (int) (nextLong() >>> 32);
    }

    @Override
    public int nextInt(int bound) {
        return (int) nextLong(bound);
    }

    @Override
    public int nextInt(int origin, int bound) {
        return (int) nextLong(origin, bound);
    }

    /** {@inheritDoc} The bias is below bound / 2^63. */
    @Override
    public long nextLong(long bound) {
        if (bound <= 0) {
            throw new IllegalArgumentException("bound must be positive, but was " + bound);
        }
        return (nextLong() >>> 1) % bound;
    }

    @Override
    public long nextLong(long origin, long bound) {
        return origin + nextLong(bound - origin);
    }

    @Override
    public double nextDouble() {
        return (nextLong() >>> 11) * 0x1.0p-53;
    }

    @Override
    public boolean nextBoolean() {
        return nextLong() < 0;
    }
}
