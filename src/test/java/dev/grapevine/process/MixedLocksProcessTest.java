package dev.grapevine.process;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members of this version and of the latest release compete for the same locks. */
@NullMarked
@Timeout(300)
@Tag("full")
class MixedLocksProcessTest {

    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final String CURRENT = System.getProperty("java.class.path");

    private final ProcessCluster cluster = new ProcessCluster();
    private final RelayNetwork network;
    private final Path fence;

    MixedLocksProcessTest(@TempDir Path directory) throws IOException {
        this.network = RelayNetwork.create(2, 1);
        this.fence = Files.writeString(directory.resolve("fence"), "0");
    }

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
        network.close();
    }

    @Test
    void bothVersionsTakeTurnsWithRisingTokens() throws Exception {
        List<MemberProcess> members =
                List.of(launch(0, RollingUpgradeProcessTest.releasedClassPath()), launch(1, CURRENT));
        cluster.awaitAgreed(DEADLINE);
        for (MemberProcess member : members) {
            awaitGranted(member, 0);
        }

        members.forEach(member -> member.say(LockingMember.CONTEND));

        for (MemberProcess member : members) {
            awaitGranted(member, LockingMember.TURNS);
        }
    }

    @Test
    void aReleasedMemberThatJoinsLaterGetsNoneOfThousandsOfLocksUntilTheirHolderCrashes() throws Exception {
        String released = RollingUpgradeProcessTest.releasedClassPath();
        MemberProcess holder = launch(0, CURRENT);
        launch(1, CURRENT);
        cluster.awaitAgreed(DEADLINE);
        holder.say(LockingMember.HOLD);
        awaitGranted(holder, LockingMember.LOCKS);
        MemberProcess old = launch(2, released);
        cluster.awaitAgreed(DEADLINE);

        old.say(LockingMember.SAMPLE);
        assertGetsNothing(old, ofSeconds(50)); // long enough to sweep a claim with the default expiry
        network.cut();
        assertGetsNothing(old, ofSeconds(30)); // all claims expire in its replica
        network.heal();
        cluster.awaitAgreed(DEADLINE);
        assertGetsNothing(old, ofSeconds(15));
        awaitGranted(holder, LockingMember.LOCKS);
        cluster.kill(holder.name);

        RollingAccounts.awaitAccount(old, account(LockingMember.SAMPLES), ofSeconds(35));
    }

    private MemberProcess launch(int index, String classPath) throws IOException {
        Map<String, String> properties = new HashMap<>(network.properties(index));
        properties.put(MemberProcess.MAIN, LockingMember.class.getName());
        properties.put(MemberProcess.CLASS_PATH, classPath);
        properties.put(LockingMember.FENCE, fence.toString());
        List<String> addresses = network.addresses();
        return cluster.launch("m" + index, addresses.get(index), addresses, properties, List.of());
    }

    private static void assertGetsNothing(MemberProcess member, Duration time) throws InterruptedException {
        assertThat(member.endsWithin(time)).isFalse();
        assertThat(RollingAccounts.ask(member, RollingMember.ACCOUNT)).isEqualTo(account(0));
    }

    private static void awaitGranted(MemberProcess member, long granted) throws InterruptedException {
        RollingAccounts.awaitAccount(member, account(granted), DEADLINE);
    }

    private static Map<String, Long> account(long granted) {
        return Map.of(LockingMember.GRANTED, granted, LockingMember.FAILED, 0L);
    }
}
