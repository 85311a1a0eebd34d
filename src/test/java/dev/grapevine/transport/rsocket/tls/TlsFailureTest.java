package dev.grapevine.transport.rsocket.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.tls.Distrust;
import java.io.IOException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the JDK, BoringSSL and OpenSSL say of a handshake that failed. */
class TlsFailureTest {

    private static TlsFailure of(String message, Throwable cause) {
        return TlsFailure.of(new SSLException(message, cause));
    }

    @ParameterizedTest
    @CsvSource({
        "Received fatal alert: unknown_ca, unknown_ca",
        "error:10000418:SSL routines:OPENSSL_internal:TLSV1_ALERT_UNKNOWN_CA, unknown_ca",
        "error:10000416:SSL routines:OPENSSL_internal:SSLV3_ALERT_CERTIFICATE_UNKNOWN, certificate_unknown",
        "error:1000045c:SSL routines:OPENSSL_internal:TLSV1_ALERT_CERTIFICATE_REQUIRED, certificate_required",
        "error:14094416:SSL routines:ssl3_read_bytes:sslv3 alert certificate unknown, certificate_unknown",
        "error:0A00045C:SSL routines::tlsv13 alert certificate required, certificate_required",
        "error:0A000415:SSL routines::ssl/tls alert certificate expired, certificate_expired"
    })
    void anAlertOfThePeerSaysWhatItFindsFaultWith(String message, String alert) {
        assertThat(of(message, null))
                .isEqualTo(new TlsFailure(
                        Distrust.OTHER, "the peer rejected the certificate of this member (" + alert + ")"));
    }

    @ParameterizedTest
    @CsvSource({
        "Empty client certificate chain",
        "error:100000c0:SSL routines:OPENSSL_internal:PEER_DID_NOT_RETURN_A_CERTIFICATE",
        "error:0A0000C7:SSL routines::peer did not return a certificate"
    })
    void whoShowsNoCertificateIsToldApart(String message) {
        assertThat(of(message, null).cause()).isEqualTo(Distrust.NO_CERTIFICATE);
    }

    @Test
    void whatIsWrongWithACertificateIsFoundBehindWhatTheLibrarySays() {
        String general = "General OpenSslEngine problem";
        assertThat(of(general, new CertPathValidatorException(new CertificateExpiredException()))
                        .cause())
                .isEqualTo(Distrust.EXPIRED);
        assertThat(of(general, new CertPathValidatorException(new CertificateNotYetValidException()))
                        .cause())
                .isEqualTo(Distrust.NOT_YET_VALID);
        assertThat(of(general, new PeerTrustManager.UnknownIssuerException("CN=other", new CertPathBuilderException()))
                        .cause())
                .isEqualTo(Distrust.UNKNOWN_AUTHORITY);
    }

    @ParameterizedTest
    @CsvSource({
        "error:100000b8:SSL routines:OPENSSL_internal:NO_SHARED_CIPHER",
        "error:1000007d:SSL routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED"
    })
    void anythingElseIsToldAsItIs(String message) {
        assertThat(of(message, null)).isEqualTo(new TlsFailure(Distrust.OTHER, "TLS failed (" + message + ")"));
    }

    @Test
    void aFailedWriteIsNoRejection() {
        assertThat(TlsFailure.isRejection(
                        new SSLException("failure when writing TLS control frames", new IOException("Broken pipe"))))
                .isFalse();
        assertThat(TlsFailure.isRejection(
                        new SSLException("General OpenSslEngine problem", new CertificateExpiredException())))
                .isTrue();
    }
}
