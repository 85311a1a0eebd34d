package dev.grapevine.process;

import static dev.grapevine.process.LimitingMember.KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Members of this version and of the latest release share rate limits. */
@NullMarked
@Timeout(300)
@Tag("full")
class MixedLimitsProcessTest {

    private static final Duration DEADLINE = Duration.ofMinutes(1);
    private static final String CURRENT = System.getProperty("java.class.path");

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(9);
    private final Deque<MemberProcess> running = new ArrayDeque<>();
    private int launched;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void anUpgradeAndARollbackGrantExactlyTheLimitAndKeepResets() throws Exception {
        String released = RollingUpgradeProcessTest.releasedClassPath();
        for (int member = 0; member < 3; member++) {
            launch(released);
        }
        assertThat(ask(running.getFirst(), LimitingMember.TAKE)).isEqualTo(KEYS);
        replaceOldest(CURRENT);
        ask(running.getLast(), LimitingMember.RESET);
        assertThat(ask(running.getFirst(), LimitingMember.TAKE)).isEqualTo(KEYS);

        for (String version : List.of(CURRENT, CURRENT, released, released, released)) {
            replaceOldest(version);
        }

        assertThat(ask(running.getFirst(), LimitingMember.TAKE)).isEqualTo(KEYS);
        assertThat(ask(running.getFirst(), LimitingMember.TAKE)).isEqualTo(KEYS);
        assertThat(ask(running.getLast(), LimitingMember.TAKE)).isZero();
    }

    /** Takes one permit of each key while the old member stops. */
    private void replaceOldest(String classPath) throws IOException, InterruptedException {
        launch(classPath);
        MemberProcess old = running.removeFirst();
        old.say(LimitingMember.STOP);
        assertThat(ask(running.getLast(), LimitingMember.TAKE)).isEqualTo(KEYS);
        assertThat(old.endsWithin(DEADLINE)).isTrue();
    }

    private void launch(String classPath) throws IOException {
        Map<String, String> properties =
                Map.of(MemberProcess.MAIN, LimitingMember.class.getName(), MemberProcess.CLASS_PATH, classPath);
        running.add(cluster.launch("m" + launched, addresses.get(launched), addresses, properties, List.of()));
        launched++;
        cluster.awaitAgreed(
                DEADLINE, running.stream().map(member -> member.name).toList());
    }

    private static long ask(MemberProcess member, String command) {
        return RollingAccounts.ask(member, command).get(LimitingMember.GRANTED);
    }
}
