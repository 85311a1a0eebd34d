package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Tls;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Processes that publish and write all the time, and are replaced one by one until all have TLS, and back. */
@Timeout(240)
@Tag("full")
class SecuringProcessTest {

    private static final Duration SETTLED = Duration.ofSeconds(60);
    private static final int MEMBERS = 3;

    private final ProcessCluster cluster = new ProcessCluster();
    private final List<String> addresses = ProcessCluster.freeAddresses(MEMBERS);

    /** How many entries the map must have of each life that has ended. */
    private final Map<String, Long> entries = new TreeMap<>();

    /** The variable GRAPEVINE_SECRET of the next members, which replaces the certificates unless it is empty. */
    private String secrets = "";

    private Map<String, String> release = Map.of();

    @TempDir
    private Path folder;

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
    }

    @Test
    void aClusterIsSwitchedToTlsByTwoRollingRestartsAndBackByTwoMore() throws Exception {
        X509Bundle authority = Certificates.authority("rolling");
        X509Bundle own = Certificates.signed(authority, "rolling");
        install(own, authority);
        for (int i = 0; i < MEMBERS; i++) {
            launch("plain", i, null);
        }
        awaitTogether();
        replace("plain", 0, "optional", Tls.Mode.OPTIONAL);
        awaitLinks("optional0", MEMBERS - 1, 0);
        replace("plain", 1, "optional", Tls.Mode.OPTIONAL);
        replace("plain", 2, "optional", Tls.Mode.OPTIONAL);
        awaitAllSecured();
        replaceAll("optional", "required", Tls.Mode.REQUIRED);
        awaitAllSecured();
        replaceAll("required", "relaxed", Tls.Mode.OPTIONAL);
        awaitAllSecured();
        replaceAll("relaxed", "returned", null);
        Map<String, Long> everything = answers(RollingMember.REST);
        everything.putAll(entries);
        awaitAllHave(everything);
        assertThat(RollingAccounts.awaitEqualMaps(cluster.members.values(), SETTLED))
                .allSatisfy(account -> assertThat(account).containsAllEntriesOf(everything));
        cluster.assertOnlyTheseDied();
    }

    @Test
    void anOpenClusterOfTheLastReleaseMovesToASecretAndRotatesIt() throws Exception {
        String old = "HUxLxTw1mJ0Rk2c8b7Zq0V9yq3u5nS4dE6fG1hI2jK8=";
        String next = "p7Qe2Wm9Xc4Vb1Nz8Lk5Jh3Gf6Ds0Aq9Rt2Yu4Io7P0=";
        release = Map.of(MemberProcess.CLASS_PATH, RollingUpgradeProcessTest.releasedClassPath());
        for (int i = 0; i < MEMBERS; i++) {
            launch("open", i, null);
        }
        awaitTogether();
        release = Map.of();
        secrets = old;
        replaceAll("open", "optional", Tls.Mode.OPTIONAL);
        String before = "optional";
        for (String step : List.of(old, old + "," + next, next + "," + old, next)) {
            awaitAllSecured();
            secrets = step;
            replaceAll(before, before + "x", null);
            before += "x";
        }
        Map<String, Long> everything = answers(RollingMember.REST);
        everything.putAll(entries);
        awaitAllHave(everything);
        awaitAllSecured();
        cluster.assertOnlyTheseDied();
    }

    @Test
    void aRolloutWithAnUnusableCertificateStopsAtItsFirstInstanceUntilThatIsCorrected() throws Exception {
        X509Bundle authority = Certificates.authority("rolling");
        install(Certificates.signed(authority, "rolling"), authority);
        launch("old", 0, Tls.Mode.REQUIRED);
        launch("old", 1, Tls.Mode.REQUIRED);
        awaitTogether();

        install(
                Certificates.issued(authority, builder -> builder.addSanDnsName("rolling")
                        .notAfter(Instant.now().minusSeconds(60))),
                authority);
        launch("new", 2, Tls.Mode.REQUIRED);
        MemberProcess next = cluster.members.get("new2");
        next.awaitView(SETTLED, List.of("new2"));
        // 300 rounds take 15 s, three times the grace period of a first instance.
        RollingAccounts.awaitAllHave(
                Map.of(RollingMember.ENTRIES + "new2", 300L, RollingMember.REFUSED, 1L), List.of(next), SETTLED);
        assertThat(RollingAccounts.ask(next, RollingMember.ACCOUNT)).containsEntry(RollingMember.READY, 0L);

        install(Certificates.signed(authority, "rolling"), authority);
        RollingAccounts.awaitAccount(next, Map.of(RollingMember.READY, 1L), SETTLED);
        awaitTogether();
        replace("old", 0, "new", Tls.Mode.REQUIRED);
        replace("old", 1, "new", Tls.Mode.REQUIRED);
        cluster.assertOnlyTheseDied();
    }

    private void install(X509Bundle own, X509Bundle authority) throws IOException {
        Files.writeString(folder.resolve("tls.key"), own.getPrivateKeyPEM());
        Files.writeString(folder.resolve("tls.crt"), own.getCertificatePEM());
        Files.writeString(folder.resolve("ca.crt"), authority.getCertificatePEM());
    }

    private void launch(String kind, int place, Tls.@Nullable Mode mode) throws IOException {
        Map<String, String> properties = new TreeMap<>(Map.of(MemberProcess.MAIN, RollingMember.class.getName()));
        properties.putAll(release);
        if (mode != null) {
            properties.put(RollingMember.MODE, mode.name());
            if (secrets.isEmpty()) {
                properties.put(RollingMember.TLS, folder.toString());
            }
        }
        cluster.launch(
                kind + place,
                addresses.get(place),
                ProcessCluster.rotated(addresses, place),
                properties,
                List.of("env", "GRAPEVINE_SECRET=" + secrets));
    }

    private void replaceAll(String before, String after, Tls.@Nullable Mode mode) throws Exception {
        for (int i = 0; i < MEMBERS; i++) {
            replace(before, i, after, mode);
        }
    }

    /** Stops a member amid its work and starts another in its place; nobody else misses anything of those that were there. */
    private void replace(String before, int place, String after, Tls.@Nullable Mode mode) throws Exception {
        Map<String, Long> published = answers(RollingMember.PUBLISHED);
        MemberProcess leaving = cluster.members.remove(before + place);
        Map<String, Map<String, Long>> missed = missed(cluster.members, published);
        Map<String, MemberProcess> staying = Map.copyOf(cluster.members);
        Map<String, Long> last = RollingAccounts.ask(leaving, RollingMember.STOP);
        assertThat(leaving.endsWithin(SETTLED)).as("%s ends", leaving.name).isTrue();
        awaitAllHave(last);
        String written = RollingMember.ENTRIES + leaving.name;
        entries.put(written, last.get(written));
        launch(after, place, mode);
        awaitTogether();
        assertThat(missed(staying, published)).isEqualTo(missed);
    }

    /** What each of these was told that it does not get of these streams. */
    private static Map<String, Map<String, Long>> missed(
            Map<String, MemberProcess> members, Map<String, Long> streams) {
        Map<String, Map<String, Long>> missed = new TreeMap<>();
        members.forEach((name, member) -> {
            Map<String, Long> account = RollingAccounts.ask(member, RollingMember.ACCOUNT);
            account.keySet()
                    .retainAll(streams.keySet().stream()
                            .map(stream -> RollingMember.MISSED + stream)
                            .toList());
            missed.put(name, account);
        });
        return missed;
    }

    /** Waits until everybody is ready, sees and hears everybody, and has what those wrote that have ended. */
    private void awaitTogether() throws InterruptedException {
        cluster.awaitAgreed(SETTLED);
        RollingAccounts.awaitReady(cluster.members.values(), SETTLED);
        Map<String, Long> published = answers(RollingMember.PUBLISHED);
        published.putAll(entries);
        awaitAllHave(published);
    }

    /** Each member says that none of its links is without TLS, by which one knows that it can be required. */
    private void awaitAllSecured() throws InterruptedException {
        for (String name : cluster.members.keySet()) {
            awaitLinks(name, 0, MEMBERS - 1);
        }
    }

    private void awaitLinks(String name, long plain, long secured) throws InterruptedException {
        RollingAccounts.awaitAccount(
                cluster.members.get(name), Map.of(RollingMember.PLAIN, plain, RollingMember.SECURED, secured), SETTLED);
    }

    private Map<String, Long> answers(String question) {
        Map<String, Long> answers = new TreeMap<>();
        cluster.members.values().forEach(member -> answers.putAll(RollingAccounts.ask(member, question)));
        return answers;
    }

    private void awaitAllHave(Map<String, Long> numbers) throws InterruptedException {
        RollingAccounts.awaitAllHave(numbers, cluster.members.values(), SETTLED);
    }
}
