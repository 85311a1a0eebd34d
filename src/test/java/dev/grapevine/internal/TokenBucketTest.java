package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class TokenBucketTest {

    private static final long TENTH = 100_000_000L;

    @ParameterizedTest
    @ValueSource(longs = {0, -5 * TENTH, Long.MAX_VALUE - 1})
    void startsFullAndRefillsAtItsRateFromAnyClockOrigin(long start) {
        TokenBucket bucket = new TokenBucket(3, 10, start);

        assertThat(bucket.tryTake(4, start)).isFalse();
        assertThat(bucket.tryTake(3, start)).isTrue();
        assertThat(bucket.tryTake(1, start + TENTH - 1)).isFalse();
        assertThat(bucket.tryTake(1, start + TENTH)).isTrue();
    }

    @Test
    void neitherTimeNorGrantsExceedTheCapacity() {
        TokenBucket bucket = new TokenBucket(3, 4096, 0);
        bucket.take(3, 0);
        bucket.grant(Long.MAX_VALUE);

        assertThat(bucket.take(3, 0)).isTrue();
        assertThat(bucket.take(1, 0)).isFalse();
        assertThat(bucket.tryTake(4, Long.MAX_VALUE)).isFalse();
        assertThat(bucket.tryTake(3, Long.MAX_VALUE)).isTrue();
    }

    @Test
    void anOverdraftIsPaidOffOverTime() {
        TokenBucket bucket = new TokenBucket(3, 10, 0);

        assertThat(bucket.take(5, 0)).isFalse();
        assertThat(bucket.nanosInDebt(1)).isEqualTo(2 * TENTH - 1);
        assertThat(bucket.nanosInDebt(3 * TENTH)).isZero();
    }

    @Test
    void stepsKeepTheirPhaseWhileTheBucketIsFull() {
        TokenBucket bucket = new TokenBucket(1, 10, TENTH, 0);
        bucket.take(1, 0);

        assertThat(bucket.tryTake(1, 6 * TENTH - 2)).isTrue();
        assertThat(bucket.tryTake(1, 6 * TENTH - 1)).isFalse();
        assertThat(bucket.tryTake(1, 6 * TENTH)).isTrue();
    }
}
