package dev.grapevine.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import io.netty.buffer.ByteBufAllocator;
import java.security.cert.CertificateEncodingException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class SecretDerivationTest {

    private static final String A = "0123456789abcdefghijklmnopqrstüv";
    private static final String B = "HUxLxTw1mJ0Rk2c8b7Zq0V9yq3u5nS4dE6fG1hI2jK8=";

    /** Members of all releases must derive these bytes. OpenSSL derives the same public key from wire-format.md. */
    private static final String GOLDEN = """
            MIIBBTCBuKADAgECAgEBMAUGAytlcDAbMRkwFwYDVQQDDBBncmFwZXZpbmUtc2VjcmV0MCAXDTcwMDEwMTAwMDAwMFoYDzk5OTkx
            MjMxMjM1OTU5WjAbMRkwFwYDVQQDDBBncmFwZXZpbmUtc2VjcmV0MCowBQYDK2VwAyEAZPH6TJsOdpBaJAWcdQd4B255QSYV8VWL
            wJJve82OJtmjHzAdMBsGA1UdEQQUMBKCEGdyYXBldmluZS1zZWNyZXQwBQYDK2VwA0EA+qUUkQzTqBskl9EeSUoK06DT9rtXgK38
            58kX6A5q2x3zh60Q7YKJ48vGZttAv75nnSo3/YiWAp+S8OFpfcIaAw==
            """;

    private static TlsMaterial material(String... secrets) {
        return Tls.secret("orders", secrets).material();
    }

    @Test
    void theCertificateOfASecretNeverChanges() throws CertificateEncodingException {
        assertThat(material(A).chain().get(0).getEncoded())
                .isEqualTo(Base64.getMimeDecoder().decode(GOLDEN));
    }

    @Test
    void theServerNameOfAClusterNeverChanges() {
        Tls tls = Tls.secret("orders", A);
        SSLEngine dialler = new TlsCredentials(tls, tls.material(), Duration.ofSeconds(5), () -> Instant.EPOCH)
                .handler(true, ByteBufAllocator.DEFAULT, 1024)
                .engine();

        assertThat(dialler.getSSLParameters().getServerNames())
                .containsExactly(new SNIHostName("grapevine-12c500ed-0b78-3910-9fb4-6af0f246be87.s1c65"));
    }

    @Test
    void theKeyDependsOnTheSecretAndTheClusterName() {
        assertThat(List.of(material(A), material(B), Tls.secret("Orders", A).material()))
                .map(material -> material.chain().get(0).getPublicKey())
                .doesNotHaveDuplicates();
    }

    @Test
    void aListPresentsItsFirstSecretAndTrustsAllOverTls13() {
        TlsMaterial both = material(B, A);

        assertThat(both.chain()).isEqualTo(material(B).chain());
        assertThat(both.trusted())
                .containsExactly(both.chain().get(0), material(A).chain().get(0));
        assertThat(Tls.secret("orders", A).protocols()).containsExactly("TLSv1.3");
    }

    @Test
    void whiteSpaceQuotesAndEmptyEntriesAreIgnored() {
        assertThat(material("\ufeff\" " + B + " ,\u00a0" + A + ",\"\r\n", "", A))
                .isEqualTo(material(B, A));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    0123456789abcdefghijklmnopqrstu                | at least 32 random characters
                    0123456789abcdefghij,klmnopqrstuvwxyz          | no comma
                    ${ORDERS_SECRET}                               | unresolved placeholder
                    ${THE_SECRET_OF_THE_ORDERS_SERVICE_IN_STAGING} | unresolved placeholder
                    $(THE_SECRET_OF_THE_ORDERS_SERVICE_IN_STAGING) | unresolved placeholder
                    $THE_SECRET_OF_THE_ORDERS_SERVICE_IN_STAGING   | unresolved placeholder
                    {{ .Values.orders.staging.grapevineSecret }}   | unresolved placeholder
                    arn:aws:ssm:eu-west-1:1234:parameter/orders    | unresolved placeholder
                    """)
    void anInvalidSecretIsRefusedWithoutBeingQuoted(String secret, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> material(A, secret))
                .withMessageContaining(cause)
                .withMessageNotContainingAny(secret.substring(2, 10), A.substring(10, 18))
                .withNoCause();
    }

    @Test
    void theNumberOfSecretsIsBounded() {
        String[] nine = IntStream.range(0, 9).mapToObj(i -> A + i).toArray(String[]::new);

        assertThatIllegalArgumentException().isThrownBy(() -> material(nine)).withMessageContaining("at most 8");
        assertThatIllegalArgumentException().isThrownBy(() -> material(" ")).withMessageContaining("is empty");
    }
}
