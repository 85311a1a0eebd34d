package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.TlsMaterial;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import dev.grapevine.transport.rsocket.tls.TlsFailure;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundInvoker;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The TLS state of one connection, including the peer's authenticated identity. Confined to the event loop. */
final class TlsSession {

    /** The name of the TLS handler in the channel pipeline. */
    private static final String HANDLER = "grapevine.tls";

    /** The refusal detail for a peer that the admission rule rejects. */
    static final String NOT_ADMITTED = "rejected by the admission rule";

    private final Channel channel;
    private final PeerConnection connection;
    private final Sinks.Empty<Void> over = Sinks.empty();
    private @Nullable TlsCredentials security;
    private boolean hasSecret;
    private boolean isForeign;
    private @Nullable Set<String> names;
    private List<X509Certificate> chain = List.of();
    private Consumer<TlsFailure> refused = failure -> {};

    TlsSession(Channel channel, PeerConnection connection) {
        this.channel = channel;
        this.connection = connection;
    }

    /** Sets the action to run when the peer is rejected as untrusted. */
    void onRefusal(Consumer<TlsFailure> action) {
        refused = action;
    }

    /** Starts TLS as the client; {@link #over} signals the end of the handshake. Call before the channel is active. */
    void dial(TlsCredentials credentials) {
        SslHandler handler = credentials.handler(true, channel.alloc(), RSocketTransport.WRITE_HIGH_WATER);
        channel.pipeline().addFirst(HANDLER, handler);
        verifyAfterHandshake(handler, credentials);
    }

    /** Accepts TLS, or plaintext if the mode allows it. Call before the channel is active. */
    void accept(TlsCredentials credentials) {
        channel.pipeline().addFirst(HANDLER, new Detector(credentials));
    }

    /** Starts TLS as the server, after the dialler's first bytes were recognized as TLS. */
    private void begin(Detector detector, TlsCredentials credentials) {
        SslHandler handler = credentials.handler(false, channel.alloc(), RSocketTransport.WRITE_HIGH_WATER);
        channel.pipeline().replace(detector, HANDLER, handler);
        verifyAfterHandshake(handler, credentials);
    }

    /** Verifies the peer's names after its certificate is found trusted and before any of its data is read. */
    private void verifyAfterHandshake(SslHandler handler, TlsCredentials credentials) {
        hasSecret = credentials.isFromSecret();
        handler.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                shown(chain(handler), credentials);
            } else {
                untrusted(handshake.cause());
            }
            over.tryEmitEmpty();
        });
    }

    private void shown(List<X509Certificate> shown, TlsCredentials credentials) {
        TlsFailure failure = credentials.verifier().verifyPeer(shown, credentials.now());
        if (failure == null) {
            security = credentials;
            chain = shown;
            names = TlsMaterial.names(shown.get(0));
        } else {
            refuse(failure);
        }
    }

    private void refuse(TlsFailure failure) {
        refused.accept(failure);
        connection.refuse(failure.detail());
    }

    private void untrusted(Throwable error) {
        if (error instanceof NotSslRecordException) {
            connection.abort(RejectReason.MALFORMED_FRAME, "bytes that are not TLS");
        } else if (!TlsFailure.isRejection(error)) {
            connection.close(LinkLoss.LOST);
        } else {
            TlsFailure failure = TlsFailure.of(error);
            isForeign |= hasSecret && failure.isOfServerName();
            report(hasSecret ? failure.inTermsOfSecret() : failure);
        }
    }

    /** Records why the connection ends, unless that is already known. */
    void report(TlsFailure failure) {
        if (connection.untrusted(failure.detail())) {
            refused.accept(failure);
        }
    }

    /** Reports that the dialled peer does not use TLS. */
    void reportPlaintextPeer(String detail) {
        refused.accept(new TlsFailure(Distrust.PLAIN, detail));
        connection.rejected(RejectReason.NOT_TRUSTED, detail);
    }

    /** Reports that the peer started TLS although this member has none configured. */
    void reportUnexpectedTls() {
        refused.accept(new TlsFailure(Distrust.OTHER, "it connected with TLS, which is not configured here"));
    }

    private static List<X509Certificate> chain(SslHandler handler) {
        try {
            Certificate[] shown = handler.engine().getSession().getPeerCertificates();
            return Stream.of(shown).map(X509Certificate.class::cast).toList();
        } catch (SSLPeerUnverifiedException e) {
            return List.of();
        }
    }

    /** Refuses a peer that connected in plaintext although TLS is required. */
    private void refusePlaintext() {
        refuse(new TlsFailure(Distrust.PLAIN, "it connected without TLS, which is required here"));
    }

    /** Closes the connection because the CA of the peer's certificate was removed from the trusted CAs. */
    void revokeTrust() {
        refused.accept(new TlsFailure(
                Distrust.UNKNOWN_AUTHORITY, "the CA of its certificate was removed from the trusted CAs"));
        connection.abort(RejectReason.NOT_TRUSTED, "the CA of its certificate is no longer trusted; closing the link");
    }

    /**
     * Handles a channel error. The peer can reject this side's certificate after the handshake has completed locally.
     *
     * @return whether it was a TLS error
     */
    boolean failed(Throwable cause) {
        boolean isTlsFailure = cause instanceof SSLException || cause.getCause() instanceof SSLException;
        if (isTlsFailure) {
            untrusted(cause instanceof SSLException ? cause : Objects.requireNonNull(cause.getCause()));
        }
        return isTlsFailure;
    }

    /**
     * Returns where to close the connection. An abandoned handshake ends without TLS's alert: that would be plaintext,
     * which a peer that resumes from a pause fails to decrypt, and reports as a TLS failure.
     */
    ChannelOutboundInvoker closer() {
        return channel.pipeline().get(HANDLER) instanceof SslHandler handler
                        && !handler.handshakeFuture().isSuccess()
                ? channel.pipeline().context(handler)
                : channel;
    }

    /** Completes when the TLS handshake has succeeded or failed. */
    Mono<Void> over() {
        return over.asMono();
    }

    /** Returns whether the admission rule admits the peer. The rule does not apply to plaintext peers. */
    boolean isAdmitted(Member peer) {
        String outcome = "";
        try {
            if (security == null || names == null || security.admits(names, peer)) {
                return true;
            }
        } catch (Exception | LinkageError | AssertionError | StackOverflowError e) {
            outcome = ", because it threw " + e
                    + Stream.of(e.getStackTrace())
                            .filter(frame -> !frame.getClassName().matches("(java|jdk|reactor)\\..*"))
                            .findFirst()
                            .map(frame -> " at " + frame)
                            .orElse("");
        }
        refused.accept(
                new TlsFailure(Distrust.RULE, "the admission rule refuses " + peer.name() + " " + names + outcome));
        return false;
    }

    /** Returns whether the peer presented a trusted certificate with an expected name. */
    boolean isSecured() {
        return names != null;
    }

    /** Returns whether the handshake has failed because the peer has both another secret and another cluster name. */
    boolean isForeign() {
        return isForeign;
    }

    /** Returns the names in the peer's certificate, or null if it presented none. */
    @Nullable Set<String> names() {
        return names;
    }

    /** Returns the peer's certificate chain, which is empty if it presented none. */
    List<X509Certificate> chain() {
        return chain;
    }

    /** Returns the local TLS material with which this connection was established. */
    TlsCredentials security() {
        return Objects.requireNonNull(security);
    }

    /**
     * Detects from the first bytes of an inbound connection whether it uses TLS. It does not interpret them otherwise.
     */
    private final class Detector extends ByteToMessageDecoder {

        /** The size of a TLS record header. The first frame of an RSocket peer is always longer. */
        private static final int HEADER_BYTES = 5;

        private final TlsCredentials credentials;
        private boolean done;

        Detector(TlsCredentials credentials) {
            this.credentials = credentials;
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (done) {
                in.skipBytes(in.readableBytes());
            } else if (in.readableBytes() < HEADER_BYTES) {
                return;
            } else if (SslHandler.isEncrypted(in, false)) {
                begin(this, credentials);
            } else if (credentials.isRequired()) {
                done = true;
                in.skipBytes(in.readableBytes());
                refusePlaintext();
            } else {
                context.pipeline().remove(this);
            }
        }
    }
}
