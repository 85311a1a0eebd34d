package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.grapevine.codec.Codecs;
import dev.grapevine.spring.EndpointView;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsStatus;
import io.netty.pkitesting.X509Bundle;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import reactor.core.publisher.Flux;

/** Nodes with TLS over loopback: who is let in, who is not, and why. */
class SecureLinksTest extends SecureNodes {

    private static Tls named(String... names) {
        return Certificates.tls(Certificates.signed(ROOT, names), ROOT);
    }

    /** What a node says of its TLS, once that is so. */
    private static TlsStatus awaitStatus(Grapevine node, Predicate<TlsStatus> condition) {
        return Flux.interval(Duration.ofMillis(10))
                .map(tick -> node.currentTls().orElseThrow())
                .filter(condition)
                .blockFirst(PATIENCE);
    }

    @Tag("ci")
    @Test
    void membersThatHaveANameInCommonAreACluster() {
        Grapevine first = start(named("orders", "one"));
        Grapevine second = start(named("orders", "two"), address(first));
        awaitSizes(nodes, 2);
        second.map("m", Codecs.utf8()).put("k", "v").block(PATIENCE);
        first.map("m", Codecs.utf8()).changes().blockFirst(PATIENCE);
        assertThat(refused).isEmpty();
        TlsStatus status = awaitStatus(first, now -> !now.peers().isEmpty());
        assertThat(status.mode()).isEqualTo(Tls.Mode.REQUIRED);
        assertThat(status.names()).containsExactly("one", "orders");
        assertThat(status.peers()).containsExactly(Map.entry(second.self().id(), Set.of("orders", "two")));
        assertThat(status.daysLeft()).isZero();
        assertThat(status.ends()).isBetween(Instant.now(), Instant.now().plus(Duration.ofDays(1)));
        assertThat(status.plainLinks()).isZero();
        assertThat(status.refused()).isEmpty();
    }

    @Test
    @Tag("ci")
    void whoIsNotTrustedIsNotLetIn() {
        Grapevine first = start(named("orders"));
        start(null, address(first));
        awaitRefusal("connected without TLS");
        start(named("stock"), address(first));
        awaitRefusal("its certificate is for [stock]");
        X509Bundle stranger = Certificates.authority("stranger");
        start(Certificates.tls(Certificates.signed(stranger, "orders"), ROOT), address(first));
        awaitRefusal("the issuer CN=stranger is an unknown CA");
        Instant now = Instant.now();
        Duration day = Duration.ofDays(1);
        start(
                Certificates.tls(Certificates.signed(ROOT, now.minus(day), now.minusSeconds(60), "orders"), ROOT),
                address(first));
        awaitRefusal("its certificate has expired");
        assertThat(nodes).allSatisfy(node -> assertThat(node.members()).hasSize(1));
        Set<Distrust> causes =
                Set.of(Distrust.PLAIN, Distrust.WRONG_NAME, Distrust.UNKNOWN_AUTHORITY, Distrust.EXPIRED);
        awaitStatus(first, status -> status.refused().keySet().containsAll(causes));
    }

    @Test
    @Tag("ci")
    void aRuleOfTheUsersDecidesByNamesAndLabels() {
        Grapevine first = start(named("orders")
                .withAdmission((names, member) ->
                        names.contains("orders") && !member.name().startsWith("127")));
        start(named("orders"), address(first));
        awaitRefusal("rejected by the admission rule");
        awaitStatus(first, status -> status.refused().containsKey(Distrust.RULE));
        assertThat(first.members()).hasSize(1);
    }

    @Test
    @Tag("ci")
    void whileTlsIsOptionalMembersWithoutItBelongToTheCluster() {
        Grapevine plain = start(null);
        Grapevine optional = start(named("orders").withMode(Tls.Mode.OPTIONAL), address(plain));
        start(named("orders").withMode(Tls.Mode.OPTIONAL), address(optional));
        start(null, address(optional));
        awaitSizes(nodes, 4);
        awaitStatus(
                optional, status -> status.plainLinks() == 2 && status.peers().size() == 1);
        assertThat(plain.currentTls()).isEmpty();
        plain.map("m", Codecs.utf8()).put("k", "v").block(PATIENCE);
        for (Grapevine node : List.copyOf(nodes)) {
            assertThat(node.map("m", Codecs.utf8())
                            .changes()
                            .blockFirst(PATIENCE)
                            .value())
                    .isEqualTo("v");
        }
    }

    @Test
    @Tag("ci")
    void keysAndPasswordsStandInNoLogAndAreNotShown(@TempDir Path folder) throws Exception {
        String password = "pass-4711-word";
        X509Bundle own = Certificates.signed(ROOT, "orders");
        Path store = folder.resolve("orders.p12");
        try (OutputStream out = Files.newOutputStream(store)) {
            own.toKeyStore(password.toCharArray()).store(out, password.toCharArray());
        }
        Path trusted = Files.writeString(folder.resolve("ca.crt"), ROOT.getCertificatePEM());
        try (Log log = new Log("dev.grapevine", Level.TRACE)) {
            Tls tls = Tls.files(store, store, trusted, password);
            Grapevine first = start(tls.withWarning(Duration.ofDays(10)));
            start(tls, address(first));
            awaitSizes(nodes, 2);
            start(named("stock"), address(first));
            awaitRefusal("its certificate is for [stock]");
            await("a warning", () -> log.lines().stream().anyMatch(line -> line.contains(" expires at ")));
            String shown = log.lines() + " " + tls + " " + tls.material() + " " + first.currentTls() + " "
                    + EndpointView.of(first);
            String key = Base64.getEncoder()
                    .encodeToString(own.getKeyPair().getPrivate().getEncoded());
            assertThat(shown)
                    .contains("orders")
                    .doesNotContain(password, key, own.getKeyPair().getPrivate().toString());
        }
    }

    @Test
    void aNodeWhoseFilesCannotBeUsedDoesNotStart() {
        Path none = Path.of("no-such-file.pem");
        Grapevine node = keep(Grapevine.builder("secure").bind("127.0.0.1:0").tls(Tls.files(none, none, none)));
        assertThatThrownBy(() -> node.start().block(PATIENCE)).hasMessage("TLS: no-such-file.pem does not exist");
    }
}
