package dev.grapevine.runtime.limit;

import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import java.nio.ByteBuffer;

/**
 * The arithmetic of a {@link RateLimit}: its commands, the operation that applies them, and what a reply means. Times
 * are nanoseconds. A command that may wait takes a permit of the future, which reserves its caller's place.
 */
sealed interface LimitAlgorithm {

    /** A wait that no permit meets, so that the command only reads. */
    long PEEK = Long.MIN_VALUE / 2;

    /** The bucket after a command. Only a window has a count. */
    record Usage(boolean isGranted, long nanosToLive, long count) {
        static Usage of(byte[] reply) {
            ByteBuffer in = ByteBuffer.wrap(reply);
            return new Usage(in.getLong() == 1, in.getLong(), in.hasRemaining() ? in.getLong() : 0);
        }
    }

    static LimitAlgorithm of(RateLimit limit) {
        long period = limit.period().toNanos();
        return limit.isWindow()
                ? new FixedWindow(limit.permits(), period)
                : new TokenBucket((period - 1) / limit.permits() + 1, limit.burst());
    }

    BucketType type();

    /** Names the limit: during a deploy, two limits on one bucket would forgive each other's debts. */
    String prefix();

    /** Returns the command that takes permits if they are free within a time. Taking 0 resets the bucket. */
    byte[] take(long permits, long maxWait);

    /** Returns the command that gives a reserved permit back, unless a later one has extended the bucket's life. */
    byte[] giveBack(long nanosToLive);

    long remaining(Usage usage);

    /** Returns the time until further permits are free, or for 0, until those just taken are. */
    long untilFree(Usage usage, long permits);

    private static byte[] longs(long... values) {
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES * values.length);
        for (long value : values) {
            out.putLong(value);
        }
        return out.array();
    }

    /**
     * The generic cell rate algorithm: a bucket's only state is its debt, the time until it is full. That is also its
     * time to live, so full buckets take no memory.
     */
    record TokenBucket(long nanosPerPermit, long burst) implements LimitAlgorithm {

        /** All limits share a store, so a member holds buckets also for those that it does not know. */
        static final BucketType TYPE = new BucketType("grapevine.limits", TokenBucket::apply, true);

        private static final byte[] NO_STATE = {};

        private static byte[] apply(BucketStore.Bucket bucket, byte[] command) {
            ByteBuffer in = ByteBuffer.wrap(command);
            long cost = in.getLong();
            long debt = cost == 0 ? 0 : bucket.nanosToLive() + cost;
            boolean isGranted = debt <= in.getLong();
            if (isGranted) {
                bucket.set(NO_STATE, debt);
            }
            return longs(isGranted ? 1 : 0, bucket.nanosToLive());
        }

        @Override
        public BucketType type() {
            return TYPE;
        }

        @Override
        public String prefix() {
            return nanosPerPermit + "/" + burst;
        }

        @Override
        public byte[] take(long permits, long maxWait) {
            return longs(permits * nanosPerPermit, burst * nanosPerPermit + maxWait);
        }

        @Override
        public byte[] giveBack(long nanosToLive) {
            return longs(-nanosPerPermit, nanosToLive - nanosPerPermit);
        }

        @Override
        public long remaining(Usage usage) {
            return Math.max(0, burst * nanosPerPermit - usage.nanosToLive()) / nanosPerPermit;
        }

        @Override
        public long untilFree(Usage usage, long permits) {
            return Math.max(0, usage.nanosToLive() - (burst - permits) * nanosPerPermit);
        }
    }

    /**
     * The state counts the permits, and expires with its window. Reservations fill the windows that follow, and the
     * state then expires with the last of them.
     */
    record FixedWindow(long limit, long period) implements LimitAlgorithm {

        static final BucketType TYPE = new BucketType("grapevine.windows", FixedWindow::apply, true);

        private static byte[] apply(BucketStore.Bucket bucket, byte[] command) {
            ByteBuffer in = ByteBuffer.wrap(command);
            FixedWindow window = new FixedWindow(in.getLong(), in.getLong());
            long permits = in.getLong();
            long bound = in.getLong();
            long count = count(bucket);
            long life = bucket.nanosToLive();
            boolean isGranted;
            if (permits < 0) {
                isGranted = life > window.period && life <= bound;
                life -= window.used(count) == 1 ? window.period : 0;
            } else {
                life += life == 0 || window.used(count) + permits > window.limit ? window.period : 0;
                isGranted = permits == 0 || life - window.period <= bound;
            }
            if (isGranted) {
                bucket.set(longs(count + permits), permits == 0 ? 0 : life);
            }
            return longs(isGranted ? 1 : 0, bucket.nanosToLive(), count(bucket));
        }

        private static long count(BucketStore.Bucket bucket) {
            byte[] state = bucket.state();
            return state == null ? 0 : ByteBuffer.wrap(state).getLong();
        }

        /** Returns the permits of the last window. */
        private long used(long count) {
            return count == 0 ? 0 : (count - 1) % limit + 1;
        }

        @Override
        public BucketType type() {
            return TYPE;
        }

        @Override
        public String prefix() {
            return limit + "/" + period;
        }

        @Override
        public byte[] take(long permits, long maxWait) {
            return longs(limit, period, permits, maxWait);
        }

        @Override
        public byte[] giveBack(long nanosToLive) {
            return longs(limit, period, -1, nanosToLive);
        }

        @Override
        public long remaining(Usage usage) {
            return usage.nanosToLive() > period ? 0 : limit - used(usage.count());
        }

        @Override
        public long untilFree(Usage usage, long permits) {
            return Math.max(0, usage.nanosToLive() - (used(usage.count()) + permits > limit ? 0 : period));
        }
    }
}
