package dev.grapevine.runtime.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.runtime.node.ShutdownTimeouts.Cutoff;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShutdownTimeoutsTest {

    @ParameterizedTest
    @CsvSource({
        ",,PT10S,PT25S,PT20S",
        "PT60S,,PT10S,PT60S,PT55S",
        "PT8S,,PT10S,PT8S,PT4S",
        ",PT60S,PT10S,PT76S,PT60S",
        ",PT0S,PT10S,PT25S,PT0S",
        ",,PT60S,PT86S,PT20S",
        "PT60S,PT30S,PT40S,PT60S,PT30S"
    })
    void theDeadlineHoldsEveryTimeoutThatIsSet(
            @Nullable Duration shutdown, @Nullable Duration drain, Duration handOver, Duration total, Duration work) {
        assertThat(ShutdownTimeouts.of(shutdown, drain, settings(handOver)))
                .isEqualTo(new ShutdownTimeouts(total.toNanos(), work.toNanos()));
    }

    @ParameterizedTest
    @CsvSource({"PT26S,PT10S,drainTimeout", ",PT25S,handOverTimeout"})
    void aTimeoutThatExceedsAnExplicitDeadlineIsRefused(@Nullable Duration drain, Duration handOver, String name) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ShutdownTimeouts.of(Duration.ofSeconds(30), drain, settings(handOver)))
                .withMessageContaining("at most 25000 ms for " + name);
    }

    @Test
    void unlimitedTimeoutsDoNotOverflow() {
        Duration forever = ChronoUnit.FOREVER.getDuration();
        ShutdownTimeouts timeouts = ShutdownTimeouts.of(null, forever, settings(forever));

        assertThat(Stream.of(Cutoff.values()).map(timeouts::at))
                .isSorted()
                .allMatch(at -> at > timeouts.drain() && at < timeouts.total());
    }

    private static NodeSettings settings(Duration handOver) {
        return NodeSettings.defaults().withAntiEntropy(maps -> maps.withHandOverTimeout(handOver));
    }
}
