package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.MemberProcess.Told;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The test acts as the platform: it stops an old instance only when a new one is ready. */
@NullMarked
@Tag("full")
class FailedRolloutProcessTest {

    private static final Map<String, String> EXPECTS_THREE = Map.of(MemberMain.EXPECTED, "3");
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

    /** How long the JDK repeats a failed lookup. */
    private static final Duration CACHED_FAILURE = Duration.ofSeconds(10);

    /** Covers the jitter of lookups and dials, and a busy machine. */
    private static final Duration TOLERANCE = Duration.ofSeconds(2);

    enum Fault {
        PAUSED_DNS,
        STOPPED_DNS,
        SERVFAIL,
        DROPPED_PORT
    }

    enum Start {
        FIRST,
        UNKNOWN_NAME,
        /** Without {@code expectedMembers}, as on a laptop. */
        NO_NETWORK,
        /** The name keeps listing the previous instances, whose addresses are silent. */
        RESTART_WITH_STALE_RECORDS,
        /** Without {@code expectedMembers}. The name drops the previous instances 5 s after the new ones have met. */
        RESTART_WITH_EXPIRING_RECORDS
    }

    @ParameterizedTest
    @EnumSource
    void aRolloutStopsUntilTheFaultIsRepairedAndLosesNothing(Fault fault, @TempDir Path directory) throws Exception {
        try (NamedCluster cluster = NamedCluster.create(directory)) {
            cluster.list(0, 1, 2);
            launchThree(cluster, EXPECTS_THREE).forEach(FailedRolloutProcessTest::timeToReady);
            MemberProcess writer = cluster.processes.members.firstEntry().getValue();
            writer.say(StoredMember.FILL + 400);
            assertThat(writer.awaitNews(StoredMember.HAS, 0)).isEqualTo("400 0");
            cluster.list(0, 1, 2, 3, 6);
            switch (fault) {
                case PAUSED_DNS -> cluster.pauseDns();
                case STOPPED_DNS -> cluster.stopDns();
                case SERVFAIL -> cluster.failDns();
                case DROPPED_PORT -> cluster.network.dropNewConnections();
            }

            MemberProcess added = cluster.launch(3, EXPECTS_THREE);
            added.awaitNews(MemberMain.STATE + "SEEKING", 0);
            MemberProcess expectsNobody = cluster.launch(6, Map.of());

            if (fault == Fault.STOPPED_DNS || fault == Fault.SERVFAIL) {
                assertThat(timeToReady(expectsNobody)).isCloseTo(CACHED_FAILURE, TOLERANCE);
                assertThat(added.endsWithin(CACHED_FAILURE.multipliedBy(2))).isFalse();
            } else {
                assertThat(timeToReady(expectsNobody)).isCloseTo(READY_TIMEOUT, TOLERANCE);
            }
            assertThat(added.told()).map(Told::what).doesNotContain(StoredMember.READY);
            cluster.processes.kill(expectsNobody.name);
            cluster.heal();
            for (int old = 0; old < 3; old++) {
                added = old == 0 ? added : cluster.launch(old + 3, EXPECTS_THREE);
                timeToReady(added);
                added.say(StoredMember.COUNT);
                assertThat(added.awaitNews(StoredMember.HAS, 0)).isEqualTo("400 0");
                stop(cluster, old);
                cluster.list(old + 1, old + 2, old + 3, old + 4);
            }
        }
    }

    @Test
    void aPodOutwaitsAnAnswerThatListsOnlyAStoppedPod(@TempDir Path directory) throws Exception {
        try (NamedCluster cluster = NamedCluster.create(directory)) {
            cluster.isOnKubernetes = true;
            cluster.list(0);
            MemberProcess holder = cluster.launch(0, Map.of());
            timeToReady(holder);
            holder.say(StoredMember.FILL + 400);
            assertThat(holder.awaitNews(StoredMember.HAS, 0)).isEqualTo("400 0");
            cluster.list(2);

            MemberProcess pod = cluster.launch(1, Map.of());
            pod.awaitNews(MemberMain.STATE + "SEEKING", 0);
            assertThat(pod.endsWithin(Duration.ofSeconds(25))).isFalse(); // the answer's time to live
            assertThat(pod.told()).map(Told::what).doesNotContain(StoredMember.READY);
            cluster.list(0, 1);

            timeToReady(pod);
            pod.say(StoredMember.COUNT);
            assertThat(pod.awaitNews(StoredMember.HAS, 0)).isEqualTo("400 0");
        }
    }

    @ParameterizedTest
    @EnumSource
    void aStartWithoutAClusterIsNoSlowerThanInTheLatestRelease(Start start, @TempDir Path directory) throws Exception {
        Duration released = timeToStart(
                start, Map.of(MemberProcess.CLASS_PATH, RollingUpgradeProcessTest.releasedClassPath()), directory);

        Duration current = timeToStart(start, Map.of(), directory);

        System.out.println(start + ": ready after " + current.toMillis() + " ms, and " + released.toMillis()
                + " ms in the latest release");
        assertThat(current).isLessThan(released.plus(TOLERANCE));
    }

    /** Returns the longest wait of three instances that start together. */
    private static Duration timeToStart(Start start, Map<String, String> version, Path directory) throws Exception {
        try (NamedCluster cluster = NamedCluster.create(directory)) {
            Map<String, String> properties = new HashMap<>(version);
            if (start != Start.RESTART_WITH_EXPIRING_RECORDS && start != Start.NO_NETWORK) {
                properties.putAll(EXPECTS_THREE);
            }
            for (int host = 0; host < 3; host++) {
                cluster.network.isolate(host + 3);
                if (start == Start.NO_NETWORK) {
                    cluster.network.unplug(host);
                }
            }
            switch (start) {
                case FIRST -> cluster.list(0, 1, 2);
                case UNKNOWN_NAME, NO_NETWORK -> cluster.list();
                case RESTART_WITH_STALE_RECORDS, RESTART_WITH_EXPIRING_RECORDS -> cluster.list(0, 1, 2, 3, 4, 5);
            }
            List<MemberProcess> members = launchThree(cluster, properties);
            if (start == Start.RESTART_WITH_EXPIRING_RECORDS) {
                cluster.processes.awaitComplete();
                assertThat(members.get(0).endsWithin(Duration.ofSeconds(5))).isFalse(); // the records' time to live
                cluster.list(0, 1, 2);
            }
            return members.stream()
                    .map(FailedRolloutProcessTest::timeToReady)
                    .max(Duration::compareTo)
                    .orElseThrow();
        }
    }

    private static List<MemberProcess> launchThree(NamedCluster cluster, Map<String, String> properties)
            throws Exception {
        List<MemberProcess> members = new ArrayList<>();
        for (int host = 0; host < 3; host++) {
            members.add(cluster.launch(host, properties));
        }
        return members;
    }

    /** Counts from the member's join, which leaves out the start of its JVM. */
    private static Duration timeToReady(MemberProcess member) {
        member.awaitNews(READY_TIMEOUT.plusMinutes(1), StoredMember.READY, 0);
        Told ready = member.await(StoredMember.READY, told -> true);
        return Duration.ofMillis(ready.millis() - member.told().get(0).millis());
    }

    private static void stop(NamedCluster cluster, int host) throws InterruptedException {
        MemberProcess member = cluster.processes.members.remove("m" + host);
        ProcessCluster.signal("TERM", member);
        assertThat(member.endsWithin(Duration.ofSeconds(30))).isTrue();
    }
}
