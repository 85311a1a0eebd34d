package dev.grapevine.runtime.limit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.limit.RateLimit;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.LimitAlgorithm.Usage;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BucketTableTest {

    private static final int BUCKETS = 10_000;
    private static final long SECOND = 1_000_000_000;
    private static final long HOUR = 3_600 * SECOND;
    private static final LimitAlgorithm TOKENS = LimitAlgorithm.of(RateLimit.of(5, Duration.ofHours(5)));
    private static final LimitAlgorithm WINDOW = LimitAlgorithm.of(RateLimit.perWindow(5, Duration.ofHours(1)));

    private int evictions;
    private final BucketTable table = table(1);
    private final BucketTable other = table(2);

    private BucketTable table(int member) {
        BucketClock clock = new BucketClock(new MemberId(0, member), 1_000, 0);
        return new BucketTable((long) BUCKETS * BucketTable.OVERHEAD, clock, () -> evictions++);
    }

    private static BucketKey key(int number) {
        return new BucketKey(0, number);
    }

    private static Usage run(BucketTable table, LimitAlgorithm limit, int key, byte[] command, long now) {
        BucketTable.Update update = table.update(key(key), limit.type(), now);
        byte[] reply = limit.type().operation().apply(update, command);
        update.commit();
        return Usage.of(reply);
    }

    /** Takes the only permit of a bucket that refills in the given time. */
    private boolean acquire(int key, long refill, long now) {
        LimitAlgorithm limit = new LimitAlgorithm.TokenBucket(refill, 1);
        return run(table, limit, key, limit.take(1, 0), now).isGranted();
    }

    private static void take(BucketTable table, LimitAlgorithm limit, long permits, long now) {
        assertThat(run(table, limit, 0, limit.take(permits, 0), now).isGranted())
                .isTrue();
    }

    private static long remaining(BucketTable table, LimitAlgorithm limit, long now) {
        return limit.remaining(run(table, limit, 0, limit.peek(), now));
    }

    private static void copy(BucketTable from, BucketTable to, long sentAt, long now) {
        StoredBucket bucket = Objects.requireNonNull(from.get(key(0), sentAt));
        to.merge(StoredBucket.of(bucket.toItem(sentAt), bucket.type, now), now);
    }

    @Test
    void aFloodOfKeysStaysWithinTheLimitAndDoesNotFreeARefusedClient() {
        acquire(0, SECOND, 0);
        acquire(0, SECOND, 0);

        for (int key = 1; key < 20 * BUCKETS; key++) {
            acquire(key, SECOND, 0);
        }

        assertThat(table.bytes()).isEqualTo((long) BUCKETS * BucketTable.OVERHEAD);
        assertThat(evictions).isEqualTo(19 * BUCKETS);
        assertThat(acquire(0, SECOND, 0)).isFalse();
    }

    @Test
    void refusedBucketsLeaveRoomForNewOnes() {
        for (int key = 0; key < 2 * BUCKETS; key++) {
            acquire(key, SECOND, 0);
            acquire(key, SECOND, 0);
        }

        for (int key = -1; key > -BUCKETS / 6; key--) {
            acquire(key, SECOND, 0);
        }

        assertThat(acquire(-1, SECOND, 0)).isFalse();
    }

    @Test
    void noLiveBucketIsEvictedWhileTheLiveOnesFit() {
        SplittableRandom random = new SplittableRandom(1);
        Map<Integer, Long> expiries = new HashMap<>();
        for (int key = 1; key <= BUCKETS - 500; key++) {
            acquire(-key, HOUR, 0);
        }

        for (long now = 1; now < 100_000; now++) { // at most 500 of these are live
            int key = random.nextInt(2_000);
            long refill = random.nextLong(1, 500);
            boolean isFull = expiries.getOrDefault(key, 0L) <= now;
            assertThat(acquire(key, refill, now)).isEqualTo(isFull);
            if (isFull) {
                expiries.put(key, now + refill);
            }
        }

        assertThat(evictions).isZero();
    }

    @Test
    void resetBucketsAreDroppedBeforeLiveOnes() {
        acquire(0, HOUR, 0);

        for (int key = 1; key < 2 * BUCKETS; key++) {
            acquire(key, HOUR, 0);
            run(table, TOKENS, key, TOKENS.reset(), 0);
        }

        assertThat(evictions).isZero();
        assertThat(acquire(0, HOUR, 0)).isFalse();
    }

    @Test
    void aMergeKeepsTheBucketWithFewerPermits() {
        take(table, TOKENS, 4, 0);
        take(other, TOKENS, 1, SECOND);

        copy(other, table, SECOND, SECOND);
        copy(table, other, SECOND, SECOND);

        assertThat(remaining(table, TOKENS, SECOND)).isEqualTo(1);
        assertThat(remaining(other, TOKENS, SECOND)).isEqualTo(1);
    }

    @Test
    void aMergeKeepsTheWindowWithMoreCallsEvenIfItEndsEarlier() {
        take(table, WINDOW, 4, 0);
        take(other, WINDOW, 1, HOUR / 2);

        copy(other, table, HOUR / 2, HOUR / 2);

        assertThat(remaining(table, WINDOW, HOUR / 2)).isEqualTo(1);
    }

    @Test
    void aNewWindowReplacesTheLateCopyOfThePreviousOne() {
        take(table, WINDOW, 5, 0);
        copy(table, other, 0, SECOND / 10);
        take(table, WINDOW, 1, HOUR);

        copy(table, other, HOUR, HOUR);

        assertThat(remaining(other, WINDOW, HOUR)).isEqualTo(4);
    }

    @Test
    void aResetBeatsAnOlderCopyAlsoAfterItsOwnBucketHasRefilled() {
        take(table, TOKENS, 5, 0);
        copy(table, other, 0, 0);
        take(table, TOKENS, 0, SECOND);
        take(table, TOKENS, 1, SECOND);

        copy(other, table, 2 * HOUR, 2 * HOUR);
        copy(table, other, 2 * HOUR, 2 * HOUR);

        assertThat(remaining(table, TOKENS, 2 * HOUR)).isEqualTo(5);
        assertThat(remaining(other, TOKENS, 2 * HOUR)).isEqualTo(5);
    }

    @Test
    void aCopyThatComesBackLateDoesNotExtendTheBucket() {
        take(table, WINDOW, 5, 0);
        copy(table, other, 0, 10 * SECOND);

        copy(other, table, 10 * SECOND, 20 * SECOND);

        assertThat(remaining(table, WINDOW, HOUR)).isEqualTo(5);
    }
}
