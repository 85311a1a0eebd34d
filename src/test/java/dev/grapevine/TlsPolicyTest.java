package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsMaterial;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.netty.DisposableServer;
import reactor.netty.tcp.TcpServer;

/** Which certificates and settings a node accepts, and what both sides log. */
@Tag("ci")
class TlsPolicyTest extends SecureNodes {
    private final Log log = new Log("dev.grapevine", Level.INFO);

    /** The test configuration silences this one. */
    private final Log nodeLog = new Log("dev.grapevine.runtime.node.NodeLog", Level.WARN);

    @AfterEach
    void closeLog() {
        log.close();
        nodeLog.close();
    }

    private static Tls orders() {
        return Certificates.tls(Certificates.signed(ROOT, "orders"), ROOT);
    }

    private static CertificateBuilder expired(CertificateBuilder builder) {
        return builder.notAfter(Instant.now().minusSeconds(60));
    }

    private static CertificateBuilder issuing(CertificateBuilder builder) {
        return builder.subject("CN=issuing").setIsCertificateAuthority(true);
    }

    private static Tls withChain(X509Bundle own, X509Bundle... issuers) {
        List<X509Certificate> chain = Stream.concat(Stream.of(issuers), Stream.of(own))
                .map(X509Bundle::getCertificate)
                .toList();
        TlsMaterial material = new TlsMaterial(own.getKeyPair().getPrivate(), chain, List.of(ROOT.getCertificate()));
        return Tls.of(() -> material);
    }

    private static Tls faulty(String fault) {
        return switch (fault) {
            case "plain" -> null;
            case "name" -> Certificates.tls(Certificates.signed(ROOT, "stock"), ROOT);
            case "expired" ->
                withChain(Certificates.issued(ROOT, builder -> expired(builder).addSanDnsName("orders")));
            case "server only" ->
                withChain(Certificates.issued(
                        ROOT, builder -> builder.addSanDnsName("orders").addExtendedKeyUsageServerAuth()));
            case "client only" ->
                withChain(Certificates.issued(
                        ROOT, builder -> builder.addSanDnsName("orders").addExtendedKeyUsageClientAuth()));
            case "no intermediate" ->
                withChain(Certificates.signed(Certificates.issued(ROOT, TlsPolicyTest::issuing), "orders"));
            case "new CA key" -> withChain(Certificates.signed(Certificates.authority("root"), "orders"));
            case "optional" ->
                Certificates.tls(Certificates.signed(ROOT, "orders"), Certificates.authority("other"))
                        .withMode(Tls.Mode.OPTIONAL);
            case "expired intermediate" ->
                Certificates.tls(
                        Certificates.signed(Certificates.issued(ROOT, builder -> expired(issuing(builder))), "orders"),
                        ROOT);
            case "rule" ->
                orders().withAdmission((names, peer) -> {
                    throw new IllegalStateException("no stage");
                });
            default -> throw new AssertionError(fault);
        };
    }

    private List<String> warnings(String about) {
        return log.lines().stream()
                .filter(line -> line.startsWith("[WARN]") && line.contains(about))
                .toList();
    }

    private String awaitWarning(String about) {
        await(about, () -> !warnings(about).isEmpty());
        return warnings(about).get(0);
    }

    private String refusalAt(Grapevine node) {
        return awaitWarning(address(node) + ": connection with 127.0.0.1:");
    }

    private void assertCluster(Tls one, Tls other) {
        start(other, address(start(one)));
        awaitSizes(nodes, 2);
        assertThat(warnings("refuse")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "plain, without TLS, without TLS",
        "optional, the peer rejected the certificate, the issuer CN=root is",
        "name, is for [stock], is for [orders]",
        "expired, has expired, the peer rejected the certificate",
        "no intermediate, the issuer CN=issuing is, the peer rejected the certificate",
        "expired intermediate, CN=issuing has expired, the peer rejected the certificate",
        "new CA key, has the name of a trusted CA, the peer rejected the certificate",
        "rule, rejected by the admission rule, no stage at dev.grapevine.TlsPolicyTest"
    })
    void bothSidesLogARefusalAndTheDiallerReportsIt(String fault, String atSeed, String atDialler) {
        Grapevine seed = start(orders());
        Grapevine dialler = start(faulty(fault), address(seed));
        assertThat(refusalAt(seed)).contains(atSeed);
        assertThat(refusalAt(dialler)).contains(address(seed), atDialler);
        await("a refusal", () -> !dialler.initialSync().refusals().isEmpty());
        assertThat(dialler.initialSync().refusals().toString()).contains(fault.equals("rule") ? atSeed : atDialler);
        assertThat(seed.members()).hasSize(1);
    }

    @Test
    @Tag("full")
    void aRuleThatThrowsIsLoggedOnceAndCounted() {
        Grapevine seed = start(faulty("rule"));
        Grapevine dialler = start(orders(), address(seed));
        await("retries", () -> seed.currentTls().orElseThrow().refused().getOrDefault(Distrust.RULE, 0L) >= 6);
        assertThat(warnings("IllegalStateException: no stage")).hasSize(1);
        assertThat(warnings("no seed is reachable")).isEmpty();
        assertThat(dialler.initialSync().isReady()).isFalse();
    }

    @Test
    void aClusterWithoutTlsIsNamedAsTheCause() {
        Grapevine seed = start(null);
        assertThat(refusalAt(start(orders(), address(seed)))).contains("it runs without TLS");
        assertThat(refusalAt(seed)).contains("not configured here");
    }

    @Test
    @Tag("full")
    void aClosedPortOrAProxyThatClosesIsNoRefusal() {
        Grapevine gone = start(orders());
        String closed = address(gone);
        gone.stop().block(PATIENCE);
        DisposableServer proxy = TcpServer.create()
                .host("127.0.0.1")
                .port(0)
                .doOnConnection(connection -> connection.dispose())
                .bindNow();
        try {
            Grapevine node = start(orders(), closed, "127.0.0.1:" + proxy.port());
            node.ready().block(PATIENCE);
            assertThat(refused).isEmpty();
            assertThat(node.currentTls().orElseThrow().refused()).isEmpty();
        } finally {
            proxy.disposeNow();
        }
    }

    @Test
    @Tag("full")
    void unusableCertificatesAreReportedAtStartAndRefusedAtRenewal() {
        List<Grapevine> renewing = new ArrayList<>();
        for (String fault : List.of("expired", "server only", "client only", "no intermediate", "new CA key")) {
            if (fault.endsWith(" only")) {
                assertThatThrownBy(() -> start(faulty(fault))).hasMessageContaining("serverAuth and clientAuth");
            } else {
                start(faulty(fault));
            }
            AtomicReference<TlsMaterial> material = new AtomicReference<>(orders().material());
            renewing.add(start(Tls.of(material::get)));
            material.set(faulty(fault).material());
        }
        assertThat(warnings("same configuration refuse this member")).hasSize(3);
        await("warnings", () -> warnings("Continuing with the previous").size() == 5);
        assertThat(warnings("Continuing with the previous").toString())
                .contains("has expired", "clientAuth", "CN=issuing");
        start(orders(), renewing.stream().map(node -> address(node)).toArray(String[]::new));
        awaitSizes(renewing, 6);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anExpiredCertificateInTheTrustStoreIsRefused(boolean isAuthority) {
        X509Bundle trusted = Certificates.issued(
                ROOT, builder -> expired(isAuthority ? issuing(builder) : builder.addSanDnsName("orders")));
        Grapevine seed = start(Certificates.tls(Certificates.signed(ROOT, "orders"), ROOT, trusted));
        start(withChain(isAuthority ? Certificates.signed(trusted, "orders") : trusted), address(seed));
        assertThat(refusalAt(seed)).contains("has expired");
        assertThat(seed.members()).hasSize(1);
    }

    @Test
    void anAuthorityThatIsRenewedWithItsKeyValidatesEarlierCertificates() throws Exception {
        X509Bundle former = expired(issuing(new CertificateBuilder())).buildSelfSigned();
        X509Bundle renewed = issuing(new CertificateBuilder())
                .publicKey(former.getKeyPair().getPublic())
                .buildIssuedBy(former);
        X509Bundle own = Certificates.signed(former, "orders");
        assertCluster(Certificates.tls(own, former, renewed), Certificates.tls(own, renewed));
        assertThat(Certificates.tls(own, former, renewed).material().ends()).isAfter(Instant.now());
        assertThat(Certificates.tls(own, former).material().ends()).isBefore(Instant.now());
    }

    @Test
    void anExpiryWarningNamesTheCertificateThatExpires() throws Exception {
        Instant soon = Instant.now().plusSeconds(300);
        X509Bundle root = issuing(new CertificateBuilder())
                .subject("CN=old root")
                .notAfter(soon)
                .buildSelfSigned();
        X509Bundle intermediate =
                Certificates.issued(ROOT, builder -> issuing(builder).notAfter(soon));
        start(Certificates.tls(Certificates.signed(root, "orders"), ROOT, root));
        start(withChain(Certificates.signed(intermediate, "orders"), intermediate));
        start(withChain(Certificates.signed(ROOT, soon.minusSeconds(3600), soon, "orders")));
        await(
                "three warnings",
                () -> warnings(soon.truncatedTo(ChronoUnit.SECONDS).toString()).size() == 3);
        assertThat(warnings("the CA certificate CN=old root in this member's chain expires at"))
                .hasSize(1);
        assertThat(warnings("the CA certificate CN=issuing in this member's chain expires at"))
                .hasSize(1);
        assertThat(warnings("the certificate of this member expires at")).hasSize(1);
    }

    @Test
    void aChainIsOrderedBySignature() {
        X509Bundle present = Certificates.issued(ROOT, TlsPolicyTest::issuing);
        Tls tls = withChain(
                Certificates.signed(present, "orders"), Certificates.issued(ROOT, TlsPolicyTest::issuing), present);
        assertCluster(tls, tls);
    }

    @Test
    @Tag("full")
    void membersThatTrustOnlyEachOtherFormAClusterAndRenew() {
        X509Bundle other = Certificates.authority("other");
        AtomicReference<Tls> own = new AtomicReference<>(Certificates.tls(Certificates.signed(other, "orders"), ROOT));
        Grapevine seed = start(Certificates.tls(Certificates.signed(ROOT, "orders"), other));
        start(Tls.of(() -> own.get().material()), address(seed));
        awaitSizes(nodes, 2);
        own.set(Certificates.tls(Certificates.signed(other, "orders", "renewed"), ROOT));
        await("the renewal", () -> seed.currentTls().orElseThrow().peers().containsValue(Set.of("orders", "renewed")));
    }

    @ParameterizedTest
    @CsvSource({"Ed25519, 255", "EC, 521", "EC, 384", "RSA, 2048", "RSASSA-PSS, 2048"})
    @Tag("full")
    void everyKeyTypeOfTheJdkWorks(String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        KeyPair keys = generator.generateKeyPair();
        X509Bundle own = Certificates.issued(
                ROOT, builder -> builder.addSanDnsName("orders").publicKey(keys.getPublic()));
        Tls tls = Tls.of(
                () -> new TlsMaterial(keys.getPrivate(), own.getCertificatePathList(), List.of(ROOT.getCertificate())));
        assertCluster(tls, tls);
    }

    @Test
    void settingsThatCannotWorkFailTheStart() {
        for (String cipher : List.of("TLS_MISSPELT", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")) {
            assertThatThrownBy(() -> start(orders().withCiphers(List.of(cipher))))
                    .hasMessageContaining(cipher);
        }
        assertThatThrownBy(() -> orders().withProtocols(List.of("TLSv1.1"))).hasMessageContaining("TLSv1.1");
        assertThatThrownBy(() -> start(orders().withPeerNames(List.of("CN=orders"))))
                .hasMessageContaining("can never match");
        Grapevine custom = keep(Grapevine.builder("secure")
                .bind("127.0.0.1:0")
                .tls(orders())
                .transport(RSocketTransport.create(LinkLimits.defaults(), "plain")));
        assertThatThrownBy(() -> custom.start().block(PATIENCE)).hasMessageContaining("custom transport has none");
    }

    @Test
    void aRenewalWithOtherNamesIsWarnedOf() {
        AtomicReference<TlsMaterial> material = new AtomicReference<>(orders().material());
        Grapevine node = start(Tls.of(material::get), address(start(orders())));
        awaitSizes(nodes, 2);
        material.set(faulty("name").material());
        assertThat(awaitWarning("previous names"))
                .startsWith("[WARN] secure/" + address(node) + ": ")
                .contains("[stock]", "[orders]");
    }

    @Test
    void correctingAWrongNameIsNotWarnedOf() {
        AtomicReference<TlsMaterial> material =
                new AtomicReference<>(faulty("name").material());
        refusalAt(start(Tls.of(material::get), address(start(orders()))));
        material.set(orders().material());
        awaitSizes(nodes, 2);
        assertThat(warnings("previous names")).isEmpty();
    }

    @Test
    void warningsAboutTheOwnCertificateNameTheNode() {
        String prefix = "[WARN] secure/" + address(start(faulty("expired"))) + ": TLS: ";
        assertThat(awaitWarning("same configuration")).startsWith(prefix);
        assertThat(awaitWarning("certificate of this member")).startsWith(prefix);
    }

    @Test
    void anAuthorityWithAnEd25519KeyWorks() throws Exception {
        X509Bundle authority = issuing(new CertificateBuilder())
                .algorithm(CertificateBuilder.Algorithm.ed25519)
                .buildSelfSigned();
        X509Bundle own = Certificates.signed(authority, "orders");
        Tls tls = Tls.of(() -> new TlsMaterial(
                own.getKeyPair().getPrivate(), List.of(own.getCertificate()), List.of(authority.getCertificate())));
        assertCluster(tls, tls);
    }
}
