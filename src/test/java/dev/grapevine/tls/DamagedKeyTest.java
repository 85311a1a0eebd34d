package dev.grapevine.tls;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
@Tag("ci")
class DamagedKeyTest {
    @Test
    void mutatedDerKeysAreReadOrRejectedWithTheirPath() {
        Mutations.of(der -> new CredentialFile(Path.of("tls.key"), pem(der), null).key())
                .rejectedBy(IllegalArgumentException.class, "tls.key")
                .overhead(1 << 20)
                .verify(Stream.of("ec-pkcs8.der", "ec-sec1.der", "rsa-pkcs1.der")
                        .map(name -> Bytes.wrap(
                                CredentialFile.content(Path.of("src/test/resources/dev/grapevine/tls", name)))));
    }

    private static byte[] pem(Bytes der) {
        return ("-----BEGIN PRIVATE KEY-----\n" + Base64.getMimeEncoder().encodeToString(der.toArray())
                        + "\n-----END PRIVATE KEY-----\n")
                .getBytes(StandardCharsets.US_ASCII);
    }
}
