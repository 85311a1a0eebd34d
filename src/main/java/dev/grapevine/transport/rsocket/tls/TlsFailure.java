package dev.grapevine.transport.rsocket.tls;

import dev.grapevine.tls.Distrust;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/**
 * A classified TLS handshake failure. The JDK and netty-tcnative expose some causes only in their message text.
 *
 * @param cause the kind of failure
 * @param detail a human-readable description, to which callers append the peer's address
 */
public record TlsFailure(Distrust cause, String detail) {

    /** Matches an alert from the peer, as reported by the JDK, BoringSSL or OpenSSL. */
    private static final Pattern ALERT = Pattern.compile(
            "(?:received fatal alert: |(?:sslv3|tlsv13?|ssl/tls)[_ ]alert[_ ])([a-z_ ]+)", Pattern.CASE_INSENSITIVE);

    private static final Pattern NO_CERTIFICATE = Pattern.compile(
            "empty client certificate chain|peer[_ ]did[_ ]not[_ ]return[_ ]a[_ ]certificate",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern CLOSED =
            Pattern.compile("close_notify|user_cancel|SslHandler removed", Pattern.CASE_INSENSITIVE);

    /** Returns whether one side rejected the other. A closed or timed-out connection implies nothing about trust. */
    public static boolean isRejection(Throwable failure) {
        boolean isSocketFailure =
                failure.getCause() instanceof IOException && !(failure.getCause() instanceof SSLException);
        return failure instanceof SSLException
                && !isSocketFailure
                && !(failure instanceof SslHandshakeTimeoutException)
                && !(failure instanceof SslClosedEngineException)
                && !CLOSED.matcher(String.valueOf(failure.getMessage())).find();
    }

    /** Returns whether the acceptor has rejected the server name that the dialler sent. */
    public boolean isOfServerName() {
        return detail.contains("unrecognized_name") || detail.contains("Unrecognized server name");
    }

    /** Rewords a rejection of either side's certificate for a member that has a secret, and knows of no CA. */
    public TlsFailure inTermsOfSecret() {
        return cause == Distrust.UNKNOWN_AUTHORITY
                        || isOfServerName()
                        || detail.startsWith("the peer rejected the certificate")
                ? new TlsFailure(cause, "it has another secret or cluster name")
                : this;
    }

    public static TlsFailure of(Throwable failure) {
        TlsFailure found = new TlsFailure(Distrust.OTHER, "TLS failed (" + failure.getMessage() + ")");
        String which = "its certificate";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            Matcher alert = ALERT.matcher(message);
            if (cause instanceof CertPathValidatorException invalid
                    && invalid.getIndex() > 0
                    && invalid.getCertPath().getCertificates().get(invalid.getIndex())
                            instanceof X509Certificate issuer) {
                which = "its certificate's authority " + issuer.getSubjectX500Principal();
            }
            if (cause instanceof CertificateExpiredException) {
                return new TlsFailure(Distrust.EXPIRED, which + " has expired (" + message + ")");
            } else if (cause instanceof CertificateNotYetValidException) {
                return new TlsFailure(Distrust.NOT_YET_VALID, which + " is not valid yet (" + message + ")");
            } else if (cause instanceof PeerTrustManager.UnknownIssuerException) {
                return new TlsFailure(
                        Distrust.UNKNOWN_AUTHORITY,
                        "its certificate is not signed by a trusted CA (the issuer " + message
                                + " is an unknown CA or a missing intermediate)");
            } else if (cause instanceof CertPathValidatorException invalid
                    && (invalid.getReason() == PKIXReason.NO_TRUST_ANCHOR
                            || invalid.getReason() == CertPathValidatorException.BasicReason.INVALID_SIGNATURE)) {
                found = new TlsFailure(
                        Distrust.UNKNOWN_AUTHORITY,
                        "its certificate is signed by a CA that has the name of a trusted CA but a different key");
            } else if (cause instanceof CertificateException && found.cause == Distrust.OTHER) {
                found = new TlsFailure(Distrust.OTHER, "its certificate is not accepted (" + message + ")");
            } else if (NO_CERTIFICATE.matcher(message).find()) {
                return new TlsFailure(Distrust.NO_CERTIFICATE, "it sent no certificate");
            } else if (alert.find()) {
                String name = alert.group(1).strip().replace(' ', '_').toLowerCase(Locale.ROOT);
                String subject =
                        switch (name) {
                            case "protocol_version" -> "protocol versions";
                            case "handshake_failure" -> "cipher suites, key type or certificate";
                            default -> "certificate";
                        };
                return new TlsFailure(
                        Distrust.OTHER, "the peer rejected the " + subject + " of this member (" + name + ")");
            }
        }
        return found;
    }
}
