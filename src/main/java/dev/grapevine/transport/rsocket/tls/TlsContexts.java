package dev.grapevine.transport.rsocket.tls;

import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsMaterial;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** Netty's client and server TLS contexts. */
record TlsContexts(SslContext client, SslContext server, SslProvider provider) {
    private static final int HANDSHAKE_BYTES = 256 << 10;
    private static final int HANDSHAKE_STEPS = 100;

    static TlsContexts of(Tls tls, TlsMaterial material) throws SSLException {
        // BoringSSL cannot restrict the cipher suites of TLS 1.3.
        boolean useNative = OpenSsl.isAvailable()
                && tls.ciphers().isEmpty()
                && material.chain().stream().allMatch(TlsContexts::isNativelySupported);
        SslProvider provider = useNative ? SslProvider.OPENSSL : SslProvider.JDK;
        SslContextBuilder client = SslContextBuilder.forClient().keyManager(material.key(), material.chain());
        SslContextBuilder server =
                SslContextBuilder.forServer(material.key(), material.chain()).clientAuth(ClientAuth.REQUIRE);
        for (SslContextBuilder builder : List.of(client, server)) {
            builder.trustManager(new PeerTrustManager(material.trusted()))
                    .protocols(tls.protocols())
                    .ciphers(tls.ciphers().isEmpty() ? null : tls.ciphers(), SupportedCipherSuiteFilter.INSTANCE)
                    .endpointIdentificationAlgorithm(null) // peers are identified by name, not by address
                    .sslProvider(provider);
        }
        return new TlsContexts(client.build(), server.build(), provider);
    }

    private static boolean isNativelySupported(X509Certificate certificate) {
        if (!certificate.getSigAlgName().matches(".*withRSA|SHA(256|384)withECDSA")) {
            return false;
        }
        return certificate.getPublicKey() instanceof ECPublicKey key
                ? key.getParams().getOrder().bitLength() <= 384
                : certificate.getPublicKey().getAlgorithm().equals("RSA");
    }

    /**
     * Runs a handshake between both sides in memory, which shows whether key, protocols and cipher suites work
     * together.
     */
    void tryHandshake() throws SSLException {
        SSLEngine dialler = client.newEngine(ByteBufAllocator.DEFAULT);
        SSLEngine acceptor = server.newEngine(ByteBufAllocator.DEFAULT);
        try {
            ByteBuffer toAcceptor = ByteBuffer.allocate(HANDSHAKE_BYTES);
            ByteBuffer toDialler = ByteBuffer.allocate(HANDSHAKE_BYTES);
            dialler.beginHandshake();
            acceptor.beginHandshake();
            for (int i = 0; i < HANDSHAKE_STEPS; i++) {
                step(dialler, toDialler, toAcceptor);
                step(acceptor, toAcceptor, toDialler);
            }
        } finally {
            ReferenceCountUtil.release(dialler);
            ReferenceCountUtil.release(acceptor);
        }
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            case NEED_UNWRAP -> {
                engine.unwrap(in.flip(), ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()));
                in.compact();
            }
            case NEED_TASK -> Optional.ofNullable(engine.getDelegatedTask()).ifPresent(Runnable::run);
            default -> {}
        }
    }
}
