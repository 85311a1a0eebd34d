package dev.grapevine.transport.rsocket.tls;

import dev.grapevine.membership.Member;
import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.Tls;
import dev.grapevine.tls.TlsMaterial;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/** One validated version of a transport's key and certificates, with the TLS contexts built from it. */
public final class TlsCredentials {

    private final Tls tls;
    private final TlsMaterial material;
    private final Duration timeout;
    private final Supplier<Instant> clock;
    private final TlsContexts contexts;
    private final CertificateVerifier verifier;
    private final List<TlsFailure> faults;
    private final Instant ends;
    private final Instant warnsFrom;

    /**
     * Validates the material and builds the contexts.
     *
     * @param timeout the TLS handshake timeout
     * @throws IllegalArgumentException if the key or certificates are unusable
     */
    public TlsCredentials(Tls tls, TlsMaterial material, Duration timeout, Supplier<Instant> clock) {
        this.clock = clock;
        this.tls = tls;
        this.material = material;
        this.timeout = timeout;
        tls.checkNames(material);
        this.verifier = new CertificateVerifier(tls, material);
        verifier.checkOwnUsage();
        this.faults = verifier.verifyOwn(clock.get());
        this.ends = material.ends();
        this.warnsFrom = tls.warnsFrom(material);
        try {
            this.contexts = TlsContexts.of(tls, material);
            if (faults.isEmpty()) {
                contexts.tryHandshake();
            }
        } catch (SSLException e) {
            throw new IllegalArgumentException(
                    "TLS: this member fails a handshake with itself, using its "
                            + material.key().getAlgorithm() + " key, "
                            + tls.protocols()
                            + (tls.ciphers().isEmpty() ? "" : " and the cipher suites " + tls.ciphers()) + ": "
                            + TlsFailure.of(e).detail(),
                    e);
        }
    }

    /**
     * Returns the reason why peers with the same configuration would reject this member, or empty if they would accept
     * it.
     */
    public Optional<String> fault() {
        return faults.stream().map(TlsFailure::detail).reduce((one, other) -> one + "; " + other);
    }

    public CertificateVerifier verifier() {
        return verifier;
    }

    public Instant now() {
        return clock.get();
    }

    public Instant ends() {
        return ends;
    }

    public Tls.Mode mode() {
        return tls.mode();
    }

    /** Returns the time from which to warn that this member's certificate expires. */
    public Instant warnsFrom() {
        return warnsFrom;
    }

    public boolean isRequired() {
        return tls.mode() == Tls.Mode.REQUIRED;
    }

    /**
     * Creates the TLS handler for a connection. The handshake starts when the channel becomes active.
     *
     * @param wrapBytes the number of queued bytes that are encrypted together
     */
    public SslHandler handler(boolean dialled, ByteBufAllocator alloc, int wrapBytes) {
        SslHandler handler = (dialled ? contexts.client() : contexts.server()).newHandler(alloc);
        handler.setHandshakeTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
        // A batch spans many TLS records. Wrapped one by one, each would need its own buffers and write.
        handler.setWrapDataSize(wrapBytes);
        if (contexts.provider() == SslProvider.JDK) {
            handler.setCumulator(TlsCredentials::cumulateOnHeap);
        }
        SSLEngine engine = handler.engine();
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(null);
        tls.identify(parameters);
        engine.setSSLParameters(parameters);
        return handler;
    }

    public boolean isFromSecret() {
        return tls.secretCluster().isPresent();
    }

    /** Cumulates reads in a heap array, which the JDK decrypts in two thirds of the time. */
    private static ByteBuf cumulateOnHeap(ByteBufAllocator allocator, ByteBuf held, ByteBuf read) {
        try {
            ByteBuf all = allocator.heapBuffer(held.readableBytes() + read.readableBytes());
            all.writeBytes(held).writeBytes(read);
            held.release();
            return all;
        } finally {
            read.release();
        }
    }

    /**
     * Reloads the key and certificates. This method may block.
     *
     * @return the new version, or empty if nothing changed
     * @throws IllegalArgumentException if the new material is unusable
     */
    public Optional<TlsCredentials> renewed(Instant now) {
        TlsMaterial fresh = tls.material();
        if (fresh.equals(material)) {
            return Optional.empty();
        }
        TlsCredentials next = new TlsCredentials(tls, fresh, timeout, clock);
        // Members that pin each other's certificates need not accept their own, so only a new kind of fault counts.
        List<Distrust> known = Stream.concat(
                        verifier.verifyOwn(now).stream(),
                        faults.stream().filter(fault -> fault.cause() == Distrust.UNKNOWN_AUTHORITY))
                .map(TlsFailure::cause)
                .toList();
        if (!next.faults.stream().map(TlsFailure::cause).allMatch(known::contains)) {
            throw new IllegalArgumentException("TLS: with the new certificates peers would refuse this member: "
                    + next.fault().orElseThrow());
        }
        return Optional.of(next);
    }

    public TlsMaterial material() {
        return material;
    }

    /** Returns whether the admission rule admits a peer. */
    public boolean admits(Set<String> names, Member peer) {
        return tls.admits(names, peer);
    }
}
