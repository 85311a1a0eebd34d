package dev.grapevine.tls;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
@Tag("ci")
class DamagedKeyTest {
    @Test
    void mutatedDerKeysAreReadOrRejectedWithTheirPath() {
        Mutations.of(der -> CredentialFile.read(Path.of("key.der"), der.toArray(), null))
                .rejectedBy(IllegalArgumentException.class, "key.der")
                .overhead(1 << 20)
                .verify(Stream.of("ec-pkcs8.der", "ec-sec1.der", "rsa-pkcs1.der")
                        .map(name -> Bytes.wrap(
                                CredentialFile.content(Path.of("src/test/resources/dev/grapevine/tls", name)))));
    }
}
