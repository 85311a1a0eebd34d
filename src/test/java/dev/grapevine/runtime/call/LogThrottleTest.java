package dev.grapevine.runtime.call;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.NoSuchElementException;
import org.junit.jupiter.api.Test;

class LogThrottleTest {

    private static final long SECOND = 1_000_000_000L;

    private final LogThrottle throttle = new LogThrottle();

    private static Throwable at(int line, Throwable error) {
        error.setStackTrace(new StackTraceElement[] {
            new StackTraceElement("java.util.Optional", "orElseThrow", "Optional.java", 1),
            new StackTraceElement("shop.Prices", "find", "Prices.java", line)
        });
        return error;
    }

    @Test
    void aKindIsLoggedOnceInTenSecondsWhateverItsMessage() {
        assertThat(throttle.occurred(0, at(1, new NoSuchElementException("tea"))))
                .isEqualTo(1);
        assertThat(throttle.occurred(9 * SECOND, at(1, new NoSuchElementException("jam"))))
                .isZero();
        assertThat(throttle.occurred(10 * SECOND, at(1, new NoSuchElementException("oil"))))
                .isEqualTo(3);
    }

    @Test
    void anotherClassCauseOrLineIsLoggedImmediately() {
        throttle.occurred(0, at(1, new IllegalStateException()));

        assertThat(throttle.occurred(0, at(1, new NullPointerException()))).isEqualTo(2);
        assertThat(throttle.occurred(0, new IllegalStateException(at(1, new IOException()))))
                .isEqualTo(3);
        assertThat(throttle.occurred(0, at(2, new IllegalStateException()))).isEqualTo(4);
    }

    @Test
    void aFullTableEvictsTheOldestKindInsteadOfHidingANewOne() {
        for (int line = 0; line <= LogThrottle.MAX_KINDS; line++) {
            assertThat(throttle.occurred(0, at(line, new IOException()))).isPositive();
        }

        assertThat(throttle.occurred(0, at(1, new IOException()))).isZero();
        assertThat(throttle.occurred(0, at(0, new IOException()))).isPositive();
    }
}
