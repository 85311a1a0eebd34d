package dev.grapevine.runtime.limit;

import dev.grapevine.limit.BucketStore;
import dev.grapevine.limit.RateLimit;
import java.nio.ByteBuffer;

/**
 * The arithmetic of a {@link RateLimit}: its commands, the operation that applies them, and what a reply means. Times
 * are nanoseconds. A command that may wait takes a permit of the future, which reserves its caller's place.
 */
sealed interface LimitAlgorithm {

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

    /** Returns the command that takes permits if they are free within a time. */
    byte[] take(long permits, long maxWait);

    /** No permit meets this command's wait, so it only reads. */
    default byte[] peek() {
        return take(1, Long.MIN_VALUE / 2);
    }

    default byte[] reset() {
        return take(0, 0);
    }

    private static boolean isReset(long amount) {
        return amount == 0;
    }

    private static boolean isGiveBack(long amount) {
        return amount < 0;
    }

    /**
     * Returns the command that gives a reserved permit back, unless a later one has extended the bucket's life. It allows
     * for a quarter of such an extension, because a bucket that has moved lives longer by its time in flight.
     */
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
            long debt = isReset(cost) ? 0 : bucket.nanosToLive() + cost;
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
            return longs(-nanosPerPermit, nanosToLive - nanosPerPermit + nanosPerPermit / 4);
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
            if (isGiveBack(permits)) {
                isGranted = life > window.period && life <= bound;
                life -= window.used(count) == 1 ? window.period : 0;
            } else {
                life += life == 0 || window.used(count) + permits > window.limit ? window.period : 0;
                isGranted = isReset(permits) || life - window.period <= bound;
            }
            if (isGranted) {
                bucket.set(longs(count + permits), isReset(permits) ? 0 : life);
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
            return longs(limit, period, -1, nanosToLive + period / 4);
        }

        @Override
        public long remaining(Usage usage) {
            return usage.nanosToLive() > period ? 0 : limit - used(usage.count());
        }

        @Override
        public long untilFree(Usage usage, long permits) {
            long laterWindows = (used(usage.count()) + permits - 1) / limit;
            return Math.max(0, usage.nanosToLive() + (laterWindows - 1) * period);
        }
    }
}
