package dev.grapevine.runtime.topic;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetryBackoffTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 62, 63, 64, 65, Integer.MAX_VALUE})
    void growAndVaryWithinTheirBounds(int attempts) {
        long most = attempts < 4 ? 100L << attempts : 1000;
        long sum = 0;
        for (int seed = 0; seed < 1000; seed++) {
            long pause = new RetryBackoff(100, 1000, seed).after(attempts);
            assertThat(pause).isBetween(100L, most);
            sum += pause;
        }
        assertThat(sum / 1000).isBetween((100 + most) * 9 / 20, (100 + most) * 11 / 20);
    }

    @Test
    void areAlwaysTheSameWhereTheLongestIsTheShortest() {
        long forEver = Long.MAX_VALUE / 2;
        for (int attempts : new int[] {1, 2, 63, 64, 1000}) {
            assertThat(new RetryBackoff(7, 7, 1).after(attempts)).isEqualTo(7);
            assertThat(new RetryBackoff(0, 0, 1).after(attempts)).isZero();
            assertThat(new RetryBackoff(forEver, forEver, 1).after(attempts)).isEqualTo(forEver);
        }
    }
}
