package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class BackoffsTest {

    @ParameterizedTest
    @CsvSource({"-1, 100", "0, 100", "1, 200", "3, 800", "4, 801"})
    void doublesUpToTheMaximum(int doublings, long delay) {
        assertThat(Backoffs.exponential(100, doublings, 801)).isEqualTo(delay);
    }

    @ParameterizedTest
    @ValueSource(ints = {62, 63, 64, 65, Integer.MAX_VALUE})
    void saturatesInsteadOfOverflowing(int doublings) {
        assertThat(Backoffs.exponential(2, doublings, Long.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
        assertThat(Backoffs.exponential(0, doublings, Long.MAX_VALUE)).isZero();
    }

    @Test
    void jitterShortensADelayByUpToHalf() {
        SplittableRandom random = new SplittableRandom(1);

        long[] delays =
                LongStream.range(0, 100).map(i -> Backoffs.jittered(6, random)).toArray();

        assertThat(delays).containsOnly(3, 4, 5, 6);
    }
}
