package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
@Tag("full")
@EnabledOnOs(OS.LINUX)
class LargeClusterProcessTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource({"full mesh, 0", "partial-view mode, 24"})
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void aHundredMembersDeliverAndDetectFailuresWithoutAFalseDeath(String mode, int maxPeers)
            throws IOException, InterruptedException {
        try (HostedCluster cluster = new HostedCluster(maxPeers)) {
            cluster.start(100, Duration.ofMillis(250));
            cluster.useAll();
            assertThat(cluster.deaths()).as("false deaths").isZero();

            assertThat(cluster.publish()).isLessThan(Duration.ofSeconds(5));
            assertThat(cluster.write()).isLessThan(Duration.ofSeconds(10));
            assertThat(cluster.kill()).isLessThan(Duration.ofSeconds(5));
            assertThat(cluster.freeze()).isLessThan(Duration.ofMinutes(1));
            cluster.awaitDeaths(2);
            assertThat(cluster.deaths())
                    .as("two deaths at each remaining member")
                    .isEqualTo(2 * 98);
        }
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void writesReachMembersOfBothReleasesInPartialViewMode() throws Exception {
        try (HostedCluster cluster = new HostedCluster(8)) {
            cluster.start(15, Duration.ofMillis(50));
            cluster.useClassPath(RollingUpgradeProcessTest.releasedClassPath());
            cluster.start(15, Duration.ofMillis(50));
            cluster.useAll();

            assertThat(cluster.write()).isLessThan(Duration.ofSeconds(10));
            assertThat(cluster.deaths()).isZero();
        }
    }
}
