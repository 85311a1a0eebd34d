package dev.grapevine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files as people have them. */
class TlsFilesTest {

    private static final X509Bundle ROOT = Certificates.authority("root");
    private static final X509Bundle BETWEEN = between();
    private static final X509Bundle OWN = Certificates.signed(BETWEEN, "orders.internal");

    @TempDir
    Path folder;

    private static X509Bundle between() {
        try {
            return new CertificateBuilder()
                    .ecp256()
                    .subject("CN=between")
                    .setIsCertificateAuthority(true)
                    .buildIssuedBy(ROOT);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private Path file(String name, String text, Charset charset) throws IOException {
        return Files.write(folder.resolve(name), text.getBytes(charset));
    }

    private Path file(String name, String text) throws IOException {
        return file(name, text, StandardCharsets.UTF_8);
    }

    private static String chain() {
        return OWN.getCertificatePEM() + BETWEEN.getCertificatePEM();
    }

    private void isRead(TlsMaterial read) {
        assertThat(read.chain())
                .startsWith(OWN.getCertificate(), BETWEEN.getCertificate())
                .doesNotHaveDuplicates();
        assertThat(read.key()).isEqualTo(OWN.getKeyPair().getPrivate());
        assertThat(read.trusted()).containsExactly(ROOT.getCertificate());
        assertThat(read.names()).containsExactly("orders.internal");
    }

    @Test
    void pemIsReadWhateverStandsAroundItInAnyOrderWithAnyLineEnds() throws IOException {
        Path root = file("ca.crt", "\uFEFF" + ROOT.getCertificatePEM().replace("\n", "\r\n"));
        Path key = file("tls.key", "Bag Attributes\n  friendlyName: orders\n" + OWN.getPrivateKeyPEM());
        isRead(Tls.files(file("tls.crt", chain()), key, root).material());
        isRead(Tls.files(
                        file("back.crt", BETWEEN.getCertificatePEM() + "\n# ours\n" + OWN.getCertificatePEM()),
                        key,
                        root)
                .material());
        isRead(Tls.files(file("wide.crt", "\uFEFF" + chain(), StandardCharsets.UTF_16LE), key, root)
                .material());
        Path all = file("all.pem", OWN.getPrivateKeyPEM() + chain());
        isRead(Tls.files(all, all, root).material());
    }

    @Test
    void keyStoresAreRead() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
                "orders", OWN.getKeyPair().getPrivate(), "geheim".toCharArray(), new java.security.cert.Certificate[] {
                    OWN.getCertificate(), BETWEEN.getCertificate(), ROOT.getCertificate()
                });
        store.setCertificateEntry("ca", ROOT.getCertificate());
        Path file = folder.resolve("orders.p12");
        try (var out = Files.newOutputStream(file)) {
            store.store(out, "geheim".toCharArray());
        }
        Path root = file("ca.crt", ROOT.getCertificatePEM());
        isRead(Tls.files(file, file, root, "geheim").material());
        assertThatThrownBy(() -> Tls.files(file, file, root, "falsch").material())
                .hasMessageStartingWith(
                        "TLS: " + file + " is a key store that cannot be read: the password is missing or wrong");
        assertThatThrownBy(() -> Tls.files(file, file, root).material()).hasMessageStartingWith("TLS: " + file);
    }

    @Test
    void whatCannotBeUsedIsNamedWithItsFileAndItsCause() throws IOException {
        Path crt = file("tls.crt", chain());
        Path key = file("tls.key", OWN.getPrivateKeyPEM());
        Path root = file("ca.crt", ROOT.getCertificatePEM());
        Path missing = folder.resolve("missing.crt");
        assertThatThrownBy(() -> Tls.files(missing, key, root).material())
                .hasMessage("TLS: " + missing + " does not exist");
        assertThatThrownBy(() -> Tls.files(key, key, root).material())
                .hasMessageStartingWith("TLS: " + key + " has no certificate. Expected PEM");
        assertThatThrownBy(() -> Tls.files(crt, crt, root).material())
                .hasMessageStartingWith(
                        "TLS: " + crt + " must contain exactly one private key, but has 0. Expected PEM");
        Path old = file(
                "old.key",
                "-----BEGIN RSA PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(new byte[80])
                        + "\n-----END RSA PRIVATE KEY-----\n");
        assertThatThrownBy(() -> Tls.files(crt, old, root).material())
                .hasMessageStartingWith("TLS: " + old + " has a private key that cannot be read: it is damaged");
        Path other = file("other.key", Certificates.signed(ROOT, "x").getPrivateKeyPEM());
        assertThatThrownBy(() -> Tls.files(crt, other, root).material())
                .hasMessageStartingWith(
                        "TLS: " + crt + " and " + other + " do not match: The private key does not belong to");
        Path text = file("notes.txt", "certificates: see the wiki");
        assertThatThrownBy(() -> Tls.files(crt, key, text).material())
                .hasMessageStartingWith(
                        "TLS: " + text + " has no PEM block, and is not a readable key store. Expected PEM");
        Path damaged = file("damaged.crt", "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n");
        assertThatThrownBy(() -> Tls.files(damaged, key, root).material())
                .hasMessageStartingWith("TLS: " + damaged + " has a certificate that cannot be read");
    }

    @Test
    void nothingSecretStandsInTheText() {
        TlsMaterial material = Certificates.tls(OWN, ROOT).material();
        assertThat(material.toString())
                .contains("orders.internal")
                .doesNotContain(material.key().toString());
    }
}
