package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Processes that publish and write all the time, while files with their certificates are exchanged. */
@Timeout(240)
@Tag("full")
class RenewalProcessTest {

    private static final Duration SETTLED = Duration.ofSeconds(60);
    private static final int MEMBERS = 3;
    private static final int PAIRS = MEMBERS * (MEMBERS - 1) / 2;
    private static final int ROUNDS = Integer.getInteger("grapevine.process.renewals", TestScale.size(1, 2));
    private static final Duration LIFE = Duration.ofSeconds(20);

    private static final X509Bundle OLD = Certificates.authority("old");
    private static final X509Bundle NEW = Certificates.authority("new");

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(MEMBERS + 1);

    @TempDir
    private Path folder;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void anotherAuthorityTakesOverInThreeStepsAndItsShortCertificatesAreReplacedAgainAndAgain() throws Exception {
        for (int i = 0; i < MEMBERS; i++) {
            launch(i, OLD);
        }
        cluster.awaitAgreed(SETTLED);
        RollingAccounts.awaitAllHave(answers(RollingMember.PUBLISHED), cluster.members.values(), SETTLED);
        List<Long> missed = each(RollingMember.MISSED);
        renewed(member -> trust(member, OLD, NEW));
        renewed(member -> issue(member, NEW, LIFE));
        renewed(member -> trust(member, NEW));
        // While this goes on links are closed that the old authority vouches for.
        for (int round = 0; round < ROUNDS; round++) {
            renewed(member -> issue(member, NEW, LIFE));
            assertThat(cluster.members.firstEntry().getValue().endsWithin(Duration.ofSeconds(5)))
                    .isFalse();
        }
        // The remaining steps may outlast a short certificate on a busy machine.
        renewed(member -> issue(member, NEW, Duration.ofDays(1)));
        assertNothingWasLost(missed);
        launch(MEMBERS, NEW); // it has nothing of former days, and so believes no former certificate
        cluster.awaitAgreed(SETTLED);
    }

    private interface Change {
        void at(int member) throws IOException;
    }

    /** Changes files of each member, and waits until all links have been renewed for it, counted on both sides. */
    private void renewed(Change change) throws Exception {
        long times = linked() + 2 * PAIRS;
        for (int i = 0; i < MEMBERS; i++) {
            change.at(i);
        }
        long deadline = System.nanoTime() + SETTLED.toNanos();
        while (linked() < times) {
            assertThat(System.nanoTime()).as("links are renewed").isLessThan(deadline);
            RollingAccounts.pause(cluster.members.firstEntry().getValue());
        }
    }

    /** Starts a member whose first certificate outlives the test, however slow the machine is. */
    private void launch(int member, X509Bundle authority) throws IOException {
        issue(member, authority, Duration.ofDays(1));
        trust(member, authority);
        cluster.launch(
                "m" + member,
                addresses.get(member),
                ProcessCluster.rotated(addresses.subList(0, MEMBERS), member),
                Map.of(
                        MemberProcess.MAIN,
                        RollingMember.class.getName(),
                        RollingMember.TLS,
                        folderOf(member).toString()),
                List.of());
    }

    private Path folderOf(int member) throws IOException {
        return Files.createDirectories(folder.resolve("m" + member));
    }

    private void issue(int member, X509Bundle authority, Duration life) throws IOException {
        Instant now = Instant.now();
        X509Bundle own = Certificates.signed(authority, now, now.plus(life), "rolling");
        replace(member, "tls.key", own.getPrivateKeyPEM());
        replace(member, "tls.crt", own.getCertificatePEM());
    }

    private void trust(int member, X509Bundle... authorities) throws IOException {
        StringBuilder all = new StringBuilder();
        for (X509Bundle authority : authorities) {
            all.append(authority.getCertificatePEM()).append('\n');
        }
        replace(member, "ca.crt", all.toString());
    }

    private void replace(int member, String file, String text) throws IOException {
        Path next = Files.writeString(folderOf(member).resolve("next"), text);
        Files.move(next, folderOf(member).resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Everybody has had everything, over links that were never lost. */
    private void assertNothingWasLost(List<Long> missed) throws InterruptedException {
        assertThat(each(RollingMember.UNLINKED)).as("links that were lost").containsOnly(0L);
        RollingAccounts.awaitAllHave(answers(RollingMember.REST), cluster.members.values(), SETTLED);
        assertThat(each(RollingMember.MISSED)).isEqualTo(missed);
        cluster.assertOnlyTheseDied();
    }

    private Map<String, Long> answers(String question) {
        Map<String, Long> answers = new TreeMap<>();
        cluster.members.values().forEach(member -> answers.putAll(RollingAccounts.ask(member, question)));
        return answers;
    }

    private List<Long> each(String name) {
        return RollingAccounts.each(
                cluster.members.values().stream()
                        .map(member -> RollingAccounts.ask(member, RollingMember.ACCOUNT))
                        .toList(),
                name);
    }

    private long linked() {
        return each(RollingMember.LINKED).stream().mapToLong(Long::longValue).sum();
    }
}
