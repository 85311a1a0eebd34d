package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Platform;
import dev.grapevine.tls.Certificates;
import dev.grapevine.tls.TlsMaterial;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Flux;

/** What the node takes out of the bundles that Spring Boot makes of properties. */
@Tag("ci")
@Tag("real-time")
class BundleMaterialTest {

    private static final X509Bundle ROOT = Certificates.authority("root");
    private static final X509Bundle OWN = Certificates.signed(ROOT, "orders");
    private static final X509Bundle NEXT = Certificates.signed(ROOT, "orders");
    private static final String PEM = "spring.ssl.bundle.pem.own.";
    private static final String JKS = "spring.ssl.bundle.jks.own.";

    @TempDir
    Path folder;

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class));

    private void with(Consumer<SslBundles> use, String... properties) {
        runner.withPropertyValues(properties).run(context -> use.accept(context.getBean(SslBundles.class)));
    }

    private void assertRead(String... properties) {
        with(bundles -> assertIs(BundleMaterial.of("own", bundles).get(), OWN), properties);
    }

    private static void assertIs(TlsMaterial read, X509Bundle expected) {
        assertThat(read.key()).isEqualTo(expected.getKeyPair().getPrivate());
        assertThat(read.chain()).first().isEqualTo(expected.getCertificate());
        assertThat(read.trusted()).containsExactly(ROOT.getCertificate());
    }

    /** The message has to name the bundle, the cause and the property. */
    private void assertRefused(String cause, String property, String... properties) {
        with(
                bundles -> assertThatThrownBy(
                                () -> BundleMaterial.of("own", bundles).get())
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageStartingWith("TLS: the SSL bundle 'own' " + cause)
                        .hasMessageEndingWith("; set '" + property + "'"),
                properties);
    }

    private String file(String name, String text) throws IOException {
        return Files.writeString(folder.resolve(name), text).toString();
    }

    private String[] pem() throws IOException {
        return new String[] {
            PEM + "keystore.certificate=" + file("tls.crt", OWN.getCertificatePEM()),
            PEM + "keystore.private-key=" + file("tls.key", OWN.getPrivateKeyPEM()),
            PEM + "truststore.certificate=" + file("ca.crt", ROOT.getCertificatePEM())
        };
    }

    private interface Filling {
        void accept(KeyStore store) throws Exception;
    }

    private String store(String type, String name, Filling filling) throws Exception {
        KeyStore store = KeyStore.getInstance(type);
        store.load(null, null);
        filling.accept(store);
        Path file = folder.resolve(name);
        try (var out = Files.newOutputStream(file)) {
            store.store(out, "store".toCharArray());
        }
        return file.toString();
    }

    private static void add(KeyStore store, String alias, X509Bundle own, String password) throws Exception {
        store.setKeyEntry(
                alias, own.getKeyPair().getPrivate(), password.toCharArray(), new Certificate[] {own.getCertificate()});
    }

    private String[] stores(String type, String keys) throws Exception {
        return new String[] {
            JKS + "keystore.type=" + type,
            JKS + "keystore.location=" + keys,
            JKS + "keystore.password=store",
            JKS + "truststore.type=" + type,
            JKS + "truststore.location="
                    + store(type, "trust", store -> store.setCertificateEntry("root", ROOT.getCertificate())),
            JKS + "truststore.password=store"
        };
    }

    private static String[] and(String[] properties, String... more) {
        return Flux.concat(Flux.fromArray(properties), Flux.fromArray(more))
                .collectList()
                .block()
                .toArray(new String[0]);
    }

    @Test
    void pemIsReadWithAndWithoutAPasswordOfTheKeysEntry() throws IOException {
        assertRead(pem());
        assertRead(and(pem(), PEM + "key.alias=orders", PEM + "key.password=entry"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"JKS", "PKCS12"})
    void keyStoresAreReadWithTheAliasAndThePasswordOfTheKey(String type) throws Exception {
        assertRead(stores(type, store(type, "one", store -> add(store, "orders", OWN, "store"))));
        String[] two = stores(type, store(type, "two", store -> {
            add(store, "old", NEXT, "store");
            add(store, "orders", OWN, "entry");
        }));
        assertRead(and(two, JKS + "key.alias=Orders", JKS + "key.password=entry"));
        assertRefused("has the keys [", JKS + "key.alias", two);
        assertRefused("has the keys [", JKS + "key.alias", and(two, JKS + "key.alias=stock"));
        assertRefused(
                "has a key 'orders' that cannot be decrypted with the configured password",
                JKS + "key.password",
                and(two, JKS + "key.alias=orders", JKS + "key.password=wrong"));
    }

    @Test
    void whatABundleLacksIsSaid() throws Exception {
        String[] pem = pem();
        assertRefused("has no keystore", PEM + "keystore.certificate", pem[2]);
        assertRefused("has no private key", PEM + "keystore.private-key", pem[0], pem[2]);
        assertRefused("has no truststore", PEM + "truststore.certificate", pem[0], pem[1]);
        String[] stores = stores("PKCS12", store("PKCS12", "keys", store -> add(store, "orders", OWN, "store")));
        assertRefused("has no keystore", JKS + "keystore.location", stores[3], stores[4], stores[5]);
        assertRefused("has no truststore", JKS + "truststore.location", stores[0], stores[1], stores[2]);
        String empty = JKS + "truststore.location=" + store("PKCS12", "empty", store -> {});
        assertRefused("has no certificate in its truststore", JKS + "truststore.location", and(stores, empty));
        with(
                bundles -> assertThatThrownBy(
                                () -> BundleMaterial.of("other", bundles).get())
                        .hasMessageStartingWith(
                                "TLS: the SSL bundle 'other' does not exist (available: [own]); define it under")
                        .hasMessageContaining("'spring.ssl.bundle.pem.other'"),
                pem);
    }

    @Test
    void whatCannotBeReadIsSaidWithItsCause() throws Exception {
        String[] pem = pem();
        String none = folder.resolve("none.crt").toString();
        assertRefused(
                "has a truststore that cannot be read: ",
                PEM + "truststore.*",
                and(pem, PEM + "truststore.certificate=" + none));
        assertRefused(
                "has a key and certificates that do not match: The private key does not belong to the certificate of CN=orders",
                PEM + "keystore.*",
                and(pem, PEM + "keystore.private-key=" + file("other.key", NEXT.getPrivateKeyPEM())));
        String[] stores = stores("PKCS12", store("PKCS12", "keys", store -> add(store, "orders", OWN, "store")));
        assertRefused(
                "has a keystore that cannot be read: ", JKS + "keystore.*", and(stores, JKS + "keystore.password=x"));
        with(
                bundles -> assertThatThrownBy(
                                () -> BundleMaterial.of("own", bundles).get())
                        .hasMessageContaining("password was incorrect"),
                and(stores, JKS + "keystore.password=x"));
    }

    @Test
    void aKeyThatStandsInTheWrongPlaceIsNotShown() throws IOException {
        String key = OWN.getPrivateKeyPEM()
                .replaceAll("-----[A-Z ]+-----", "")
                .strip()
                .replaceAll("\\s+", " ");
        with(
                bundles -> assertThatThrownBy(
                                () -> BundleMaterial.of("own", bundles).get())
                        .hasMessageContaining("has a keystore that cannot be read")
                        .hasNoCause()
                        .satisfies(failure -> assertThat(List.of(key.split(" ")))
                                .noneMatch(part -> failure.getMessage().contains(part))),
                and(pem(), PEM + "keystore.private-key=" + key));
    }

    /** Kubernetes renews a mounted Secret by turning a link to another folder. */
    @Test
    void aBundleThatIsReloadedGivesTheNewCertificate() throws IOException {
        Platform.assumeUnixFiles();
        Path data = folder.resolve("..data");
        Files.createSymbolicLink(data, secret("..1", OWN));
        for (String name : List.of("tls.crt", "tls.key", "ca.crt")) {
            Files.createSymbolicLink(folder.resolve(name), Path.of("..data", name));
        }
        with(
                bundles -> {
                    Supplier<TlsMaterial> material = BundleMaterial.of("own", bundles);
                    assertIs(material.get(), OWN);
                    assertThat(material.get()).isSameAs(material.get());
                    turn(data, secret("..2", NEXT));
                    assertIs(awaitOther(material, OWN.getCertificate()), NEXT);
                    turn(data, secret("..3", OWN));
                    assertIs(awaitOther(material, NEXT.getCertificate()), OWN);
                },
                PEM + "keystore.certificate=" + folder.resolve("tls.crt"),
                PEM + "keystore.private-key=" + folder.resolve("tls.key"),
                PEM + "truststore.certificate=" + folder.resolve("ca.crt"),
                PEM + "reload-on-update=true",
                "spring.ssl.bundle.watch.file.quiet-period=50ms");
    }

    private Path secret(String version, X509Bundle own) {
        try {
            Path made = Files.createDirectory(folder.resolve(version));
            Files.writeString(made.resolve("tls.crt"), own.getCertificatePEM());
            Files.writeString(made.resolve("tls.key"), own.getPrivateKeyPEM());
            Files.writeString(made.resolve("ca.crt"), ROOT.getCertificatePEM());
            return Path.of(version);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void turn(Path link, Path target) {
        try {
            Path next = Files.createSymbolicLink(folder.resolve("..data_tmp"), target);
            Files.move(next, link, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static TlsMaterial awaitOther(Supplier<TlsMaterial> material, X509Certificate old) {
        return Flux.interval(Duration.ofMillis(20))
                .map(tick -> material.get())
                .filter(read -> !read.chain().get(0).equals(old))
                .blockFirst(Duration.ofSeconds(30));
    }
}
