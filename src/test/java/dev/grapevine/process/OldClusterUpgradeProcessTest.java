package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.storage.log.DirectoryReport;
import dev.grapevine.storage.log.PastWriters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades an old cluster of the latest release, whose members keep their directories. */
@NullMarked
@Timeout(240)
@Tag("full")
class OldClusterUpgradeProcessTest {

    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String CURRENT = System.getProperty("java.class.path");
    private static final int MEMBERS = TestScale.size(2, 3);
    private static final int RESTARTS = 1_000;

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(MEMBERS);
    private final Path root;

    private int restarts;
    private long calls;

    OldClusterUpgradeProcessTest(@TempDir Path root) {
        this.root = root;
    }

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void callsStayCheapAfterARollingUpgrade() throws Exception {
        start(RollingUpgradeProcessTest.releasedClassPath(), "released", RESTARTS);

        roll("released", CURRENT, "upgraded");

        // A new cluster needs 35 KB for each caller and peer. Listing all past writers would take 2.3 MB.
        assertThat(bytesOfCalls()).isLessThan(70_000L * MEMBERS * (MEMBERS - 1));
        stopAll();
    }

    @Test
    void anUpgradedClusterCostsAtMostTwiceAsMuchAsANewOneAndCanBeRolledBack() throws Exception {
        String released = RollingUpgradeProcessTest.releasedClassPath();
        start(CURRENT, "new", 0);
        long young = bytesOfCalls();
        stopAll();
        start(released, "released", RESTARTS);

        roll("released", CURRENT, "upgraded");

        assertThat(bytesOfCalls()).isLessThanOrEqualTo(2 * young);
        roll("upgraded", released, "returned");
        stopAll();
    }

    /** Only the first directory is generated. The other members write theirs from what they receive. */
    private void start(String classPath, String name, int age) throws Exception {
        restarts = age;
        calls = 0;
        new PastWriters(age)
                .map(UpgradedMember.MAP)
                .counter(UpgradedMember.COUNTER)
                .writeTo(directory(0), UpgradedMember.CLUSTER);
        for (int i = 0; i < MEMBERS; i++) {
            launch(classPath, name, i, addresses.subList(0, i));
        }
        cluster.awaitAgreed(DEADLINE);
        callOnEachMember();
    }

    private void roll(String from, String classPath, String to) throws Exception {
        for (int i = 0; i < MEMBERS; i++) {
            stop(from + i);
            assertIsWhole(directory(i));
            launch(classPath, to, i, ProcessCluster.rotated(addresses, i));
            cluster.awaitAgreed(DEADLINE);
            callOnEachMember();
        }
    }

    private void launch(String classPath, String name, int index, List<String> seeds) throws IOException {
        Map<String, String> properties = Map.of(
                MemberProcess.MAIN, UpgradedMember.class.getName(),
                MemberProcess.CLASS_PATH, classPath,
                UpgradedMember.DIRECTORY, directory(index).toString());
        cluster.launch(name + index, addresses.get(index), seeds, properties, List.of());
    }

    /** The median of three rounds, because the end of a join may fall into one. */
    private long bytesOfCalls() throws InterruptedException {
        long[] rounds = {callOnEachMember(), callOnEachMember(), callOnEachMember()};
        Arrays.sort(rounds);
        return rounds[1];
    }

    /** Returns the bytes that this took, and requires that all members have everything and have rejected nothing. */
    private long callOnEachMember() throws InterruptedException {
        long before = received();
        cluster.members.values().forEach(member -> RollingAccounts.ask(member, UpgradedMember.CALL));
        calls += MEMBERS;
        Map<String, Long> expected = Map.of(
                UpgradedMember.MAP,
                1 + calls,
                UpgradedMember.COUNTER,
                restarts + 1 + calls,
                UpgradedMember.DAMAGED,
                0L,
                RollingMember.REJECTED,
                0L);
        for (MemberProcess member : cluster.members.values()) {
            assertThat(member.output()).doesNotContain("Rejected: ");
            RollingAccounts.awaitAccount(member, expected, DEADLINE);
        }
        return received() - before;
    }

    private long received() {
        return cluster.members.values().stream()
                .mapToLong(member ->
                        RollingAccounts.ask(member, RollingMember.ACCOUNT).get(UpgradedMember.RECEIVED))
                .sum();
    }

    private void stop(String name) throws InterruptedException {
        MemberProcess member = cluster.members.remove(name);
        member.say(RollingMember.STOP);
        assertThat(member.endsWithin(DEADLINE)).as("%s ends", name).isTrue();
    }

    private void stopAll() throws InterruptedException {
        for (int i = 0; i < MEMBERS; i++) {
            stop(cluster.members.firstKey());
            assertIsWhole(directory(i));
        }
    }

    /** Reads the files directly, because peers would repair what a member fails to load. */
    private void assertIsWhole(Path directory) {
        DirectoryReport report = DirectoryReport.read(directory);
        assertThat(report.problems()).isEmpty();
        assertThat(report.stores())
                .filteredOn(store -> store.store().equals(UpgradedMember.MAP))
                .extracting(store -> (long) store.state().entries().size())
                .containsExactly(1 + calls);
        // A member that first sees the counts of running jobs when they are empty cannot tell that they are a presence.
        assertThat(report.stores())
                .filteredOn(store -> store.store().equals(JobFormat.WORKERS))
                .allMatch(store -> store.state().entries().size() == 0);
        assertThat(PastWriters.listedIn(directory).entrySet())
                .filteredOn(store -> !store.getKey().equals("grapevine.workers"))
                .hasSize(7)
                .allMatch(store -> store.getValue() > restarts);
    }

    private Path directory(int index) {
        return root.resolve(restarts + "-" + index);
    }
}
