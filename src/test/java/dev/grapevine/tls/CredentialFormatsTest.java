package dev.grapevine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads files written by openssl and keytool. The README beside the fixtures lists the commands. */
class CredentialFormatsTest {

    private static final Path FIXTURES = Path.of("src/test/resources/dev/grapevine/tls");
    private static final Path CERTIFICATE = FIXTURES.resolve("ec.crt");
    private static final Path KEY = FIXTURES.resolve("ec-aes256.key");

    @TempDir
    Path folder;

    private static TlsMaterial load(Path certificate, Path key, @Nullable String password) {
        return new CredentialFiles(certificate, key, certificate, password).get();
    }

    private static void assertRefused(Path key, @Nullable String password, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> load(CERTIFICATE, key, password))
                .withMessageStartingWith("TLS: " + key)
                .withMessageContaining(cause)
                .withMessageNotContaining("incorrect");
    }

    @ParameterizedTest
    @CsvSource({
        "rsa.crt, rsa-pkcs1.key",
        "ec.crt, ec-parameters.key",
        "ec.crt, ec-aes256.key",
        "ec.crt, ec-pbe.key",
        "ec-default.p12, ec-default.p12"
    })
    void commonKeyFormatsAreReadAndMatchTheirCertificate(String certificate, String key) {
        assertThat(load(FIXTURES.resolve(certificate), FIXTURES.resolve(key), "secret")
                        .key()
                        .getFormat())
                .isEqualTo("PKCS#8");
    }

    @Test
    void rsaPssKeysAreRead() {
        Path key = FIXTURES.resolve("pss.key");
        assertThat(new CredentialFile(key, CredentialFile.content(key), null)
                        .key()
                        .getAlgorithm())
                .isEqualTo("RSASSA-PSS");
    }

    @Test
    void aJksKeyStoreIsRead() throws GeneralSecurityException, IOException {
        TlsMaterial material = load(CERTIFICATE, KEY, "secret");
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry(
                "orders",
                material.key(),
                "secret".toCharArray(),
                material.chain().toArray(Certificate[]::new));
        Path file = folder.resolve("orders.jks");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, "secret".toCharArray());
        }

        assertThat(load(file, file, "secret").chain()).isEqualTo(material.chain());
    }

    @ParameterizedTest
    @ValueSource(strings = {"ec-pkcs8.der", "bundle.p7b", "trust.jceks", "ec-proc-type.key"})
    void otherFormatsAreRefusedWithTheExpectedOnes(String file) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> load(FIXTURES.resolve(file), FIXTURES.resolve(file), "secret"))
                .withMessageStartingWith("TLS: " + FIXTURES.resolve(file))
                .withMessageContainingAll("Expected PEM", "PKCS#8", "unencrypted in PKCS#1 or SEC1", "PKCS#12");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ec-proc-type.key", "ec-explicit.key", "ec-aes256.key"})
    void aFailureQuotesNothingOfTheKey(String name) throws IOException {
        Path key = FIXTURES.resolve(name);
        StringWriter trace = new StringWriter();

        catchThrowable(() -> load(CERTIFICATE, key, "hunter2")).printStackTrace(new PrintWriter(trace));

        assertThat(trace.toString())
                .doesNotContain("hunter2")
                .doesNotContain(Files.readAllLines(key).stream()
                        .filter(line -> line.length() == 64)
                        .map(line -> line.substring(0, 12))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({
        "ec-des3.key, secret, does not support its algorithms",
        "ec-scrypt.key, secret, does not support its algorithms",
        "ec-key-des3.p12, secret, does not support its algorithms",
        "ec-explicit.key, , curve is not supported",
        "ec-proc-type.key, secret, openssl pkcs8 -topk8",
        "secp256k1.key, , curve that this JDK does not support",
        "ec-plain.p12, secret, exactly one private key",
        "key-password.jks, secret, password is missing or wrong",
        "ec-default.p12, , password is missing or wrong",
        "ec-aes256.key, , password is missing or wrong",
        "ec-default.p12, other, password is missing or wrong",
        "key-password.jks, other, password is missing or wrong",
        "ec-aes256.key, other, password is missing or wrong"
    })
    void anUnusableKeyIsReportedWithItsCause(String key, @Nullable String password, String cause) {
        assertRefused(FIXTURES.resolve(key), password, cause);
    }

    @ParameterizedTest
    @CsvSource({"trust.p12, , no password is given", "ec-nokeys.p12, secret, keytool -importcert"})
    void aTrustStoreThatAppearsEmptyIsExplained(String store, @Nullable String password, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> load(FIXTURES.resolve(store), FIXTURES.resolve("ec-parameters.key"), password))
                .withMessageContaining(cause);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ec-umlaut.key", "ec-umlaut.p12"})
    void aNonAsciiPasswordWorksWhereTheJdkSupportsIt(String key) throws GeneralSecurityException {
        String password = "sécret";
        try {
            SecretKeyFactory.getInstance("PBE").generateSecret(new PBEKeySpec(password.toCharArray()));
        } catch (InvalidKeySpecException unsupported) {
            assertRefused(FIXTURES.resolve(key), password, "non-ASCII password");
            return;
        }
        assertThat(load(CERTIFICATE, FIXTURES.resolve(key), password).chain()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({
        "ec-parameters.key, truncated",
        "ec-default.p12, not a readable key store",
        "key-password.jks, not a readable key store"
    })
    void aTruncatedFileIsReported(String name, String cause) throws IOException {
        byte[] content = Files.readAllBytes(FIXTURES.resolve(name));
        assertRefused(Files.write(folder.resolve(name), Arrays.copyOf(content, content.length / 2)), "secret", cause);
    }

    @ParameterizedTest
    @ValueSource(strings = {"certificate", "key", "trusted"})
    @Tag("full")
    void aFileCutAnywhereInItsLastBlockIsRefused(String role) throws IOException {
        Path file = folder.resolve(role);
        CredentialFiles files = new CredentialFiles(
                role.equals("certificate") ? file : CERTIFICATE,
                role.equals("key") ? file : FIXTURES.resolve("ec-parameters.key"),
                role.equals("trusted") ? file : CERTIFICATE,
                null);
        String first = Files.readString(role.equals("key") ? FIXTURES.resolve("ec-parameters.key") : CERTIFICATE);
        String last = Files.readString(FIXTURES.resolve("rsa.crt")).strip();
        Files.writeString(file, first + last);
        assertThat(files.get().chain()).hasSize(1);
        for (int length = 1; length < last.length(); length++) {
            Files.writeString(file, first + last.substring(0, length));
            assertThatIllegalArgumentException()
                    .as("cut after %d characters", length)
                    .isThrownBy(files::get)
                    .withMessage("TLS: " + file + " has a PEM block that is truncated or damaged");
        }
    }

    @Test
    void aTruncatedBlockBeforeACompleteOneIsRefused() throws IOException {
        String truncated = Files.readString(CERTIFICATE).substring(0, 100) + "\n";
        assertRefused(
                Files.writeString(folder.resolve("all.pem"), truncated + Files.readString(KEY)), "secret", "truncated");
    }

    @Test
    void deploymentMistakesAreReported() throws IOException {
        Path file = folder.resolve("tls.key");
        assertRefused(folder, null, "is a directory");
        assertRefused(Files.writeString(file, "\n"), null, "is empty");
        assertRefused(Files.write(file, Base64.getEncoder().encode(Files.readAllBytes(KEY))), null, "has no PEM block");
        assertRefused(Files.writeString(file, Files.readString(KEY).replace("\n", "\\n")), "secret", "damaged");
    }

    @Test
    void unusableBlocksThatAreNotNeededAreSkipped() throws IOException {
        Path file = Files.writeString(
                folder.resolve("all.pem"),
                Files.readString(CERTIFICATE) + Files.readString(FIXTURES.resolve("ec-proc-type.key"))
                        + "-----BEGIN PKCS7-----\nMIIB\n-----END PKCS7-----\n");
        assertThat(load(file, KEY, "secret").trusted()).hasSize(1);
    }
}
