package dev.grapevine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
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
                .withMessageNotContaining("incorrect")
                .matches(
                        e -> e.toString().contains("is wrong") == cause.contains("is wrong"),
                        "blames only a wrong password");
    }

    @ParameterizedTest
    @CsvSource({
        "rsa.crt, rsa-pkcs1.key",
        "rsa.crt, rsa-pkcs1.der",
        "ec.crt, ec-parameters.key",
        "ec.crt, ec-sec1.der",
        "ec.crt, ec-pkcs8.der",
        "ec.crt, ec-aes256.der",
        "ec.crt, ec-pbe.key"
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
        assertThat(CredentialFile.read(key, CredentialFile.content(key), null).keys())
                .extracting(PrivateKey::getAlgorithm)
                .containsExactly("RSASSA-PSS");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bundle.p7b", "bundle.p7c"})
    void pkcs7BundlesAreRead(String bundle) {
        assertThat(load(FIXTURES.resolve(bundle), KEY, "secret").trusted()).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({
        "ec-proc-type.key, secret, legacy PEM encryption",
        "ec-des3.key, secret, algorithm that this JDK does not support",
        "ec-2des.key, secret, algorithm that this JDK does not support",
        "ec-scrypt.key, secret, algorithm that this JDK does not support",
        "ec-des3.p12, secret, algorithm that this JDK does not support",
        "ec-2des.p12, secret, algorithm that this JDK does not support",
        "ec-key-des3.p12, secret, algorithm that this JDK does not support",
        "ec-sha3.p12, secret, algorithm that this JDK does not support",
        "ec-explicit.key, , explicit curve parameters",
        "ec-explicit.p12, secret, explicit curve parameters",
        "secp256k1.key, , curve that this JDK does not support",
        "ec-plain.p12, secret, unencrypted keys",
        "key-password.jks, secret, key password differs",
        "trust.jceks, secret, JCEKS",
        "ec-default.p12, , no password is given",
        "ec-aes256.der, , no password is given",
        "ec-default.p12, other, password is wrong",
        "key-password.jks, other, password is wrong",
        "ec-aes256.key, other, password is wrong"
    })
    void anUnusableKeyIsReportedWithItsCause(String key, @Nullable String password, String cause) {
        assertRefused(FIXTURES.resolve(key), password, cause);
    }

    @ParameterizedTest
    @CsvSource({"trust.p12, , no password is given", "ec-nokeys.p12, secret, keytool -importcert"})
    void aTrustStoreThatAppearsEmptyIsExplained(String store, @Nullable String password, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> load(FIXTURES.resolve(store), FIXTURES.resolve("ec-pkcs8.der"), password))
                .withMessageContaining(cause);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ec-umlaut.key", "ec-umlaut.p12"})
    void aNonAsciiPasswordWorksWhereTheJdkSupportsIt(String key) throws GeneralSecurityException {
        String password = "sécret";
        try {
            SecretKeyFactory.getInstance("PBE").generateSecret(new PBEKeySpec(password.toCharArray()));
        } catch (InvalidKeySpecException unsupported) {
            assertRefused(FIXTURES.resolve(key), password, "only printable ASCII");
            return;
        }
        assertThat(load(CERTIFICATE, FIXTURES.resolve(key), password).chain()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ec-parameters.key", "ec-sec1.der", "ec-default.p12", "key-password.jks"})
    void aTruncatedFileIsReported(String name) throws IOException {
        byte[] content = Files.readAllBytes(FIXTURES.resolve(name));
        assertRefused(
                Files.write(folder.resolve(name), Arrays.copyOf(content, content.length / 2)), "secret", "truncated");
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
        assertRefused(Files.write(file, Base64.getEncoder().encode(Files.readAllBytes(KEY))), null, "base64-encoded");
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
