package dev.grapevine.transport.rsocket;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.LinkRefusedException;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import dev.grapevine.wire.Hello;
import dev.grapevine.wire.HelloCodec;
import dev.grapevine.wire.MalformedFrameException;
import dev.grapevine.wire.Refusal;
import io.rsocket.DuplexConnection;
import io.rsocket.Payload;
import io.rsocket.RSocket;
import io.rsocket.core.RSocketConnector;
import io.rsocket.frame.FrameLengthCodec;
import io.rsocket.frame.SetupFrameCodec;
import io.rsocket.frame.decoder.PayloadDecoder;
import io.rsocket.transport.ClientTransport;
import io.rsocket.util.DefaultPayload;
import io.rsocket.util.EmptyPayload;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Runs the dialler's side of the link handshake. It resolves the host, connects to one of its addresses, sends the
 * local hello in the SETUP frame, requests and validates the peer's hello, and opens the lanes. If an address yields no
 * link, the host's next address is tried. The handshake timeout bounds the whole sequence.
 */
final class LinkConnector {

    /** Rounds down to 0 ms, which disables RSocket-Java's keep-alive. {@link PeerConnection} runs its own. */
    private static final Duration NO_KEEP_ALIVE = Duration.ofNanos(1);

    /**
     * The maximum number of addresses tried per host, so that each one's share of the timeout suffices for a handshake.
     */
    private static final int MAX_ADDRESSES = 8;

    private final RSocketEndpoint endpoint;
    private final RSocketTransport transport;
    private final LinkLimits limits;
    private final Handshake handshake;
    private final Address address;
    private final @Nullable TlsCredentials security;

    /** The peer whose existing link this dial replaces, or null. */
    private @Nullable Origin linked;

    /** Whether a peer has presented a trusted certificate. */
    private boolean isSecured;

    /**
     * Creates a single-use dial.
     *
     * @param security the TLS configuration, or null for plaintext
     */
    LinkConnector(
            RSocketEndpoint endpoint,
            RSocketTransport transport,
            Handshake handshake,
            Address address,
            @Nullable TlsCredentials security) {
        this.security = security;
        this.endpoint = endpoint;
        this.transport = transport;
        this.limits = transport.limits();
        this.handshake = handshake;
        this.address = address;
    }

    /** Emits the link on the event loop, or fails with {@link LinkRefusedException}. */
    Mono<Link> connect() {
        Mono<Link> link = connectOnce();
        return security == null || security.isRequired() ? link : link.onErrorResume(this::isTlsFailure, this::plain);
    }

    /** Like {@link #connect()}, but opens a replacement link to a connected peer and never falls back to plaintext. */
    Mono<Link> renew(Origin peer) {
        linked = peer;
        return connectOnce();
    }

    private Mono<Link> connectOnce() {
        return endpoint.isFull("a dial to " + address)
                ? Mono.error(refused(DialFailure.NOT_READY, RSocketEndpoint.AT_CONNECTION_LIMIT))
                : transport.resolver().resolve(address.host()).transform(this::linkToAny);
    }

    /** Returns whether a plaintext retry could succeed: a peer without TLS closes the connection or stays silent. */
    private boolean isTlsFailure(Throwable error) {
        return error instanceof LinkRefusedException refused
                && !isSecured
                && (refused.failure() == DialFailure.NOT_TRUSTED
                        || refused.failure() == DialFailure.CLOSED
                        || refused.failure() == DialFailure.TIMEOUT);
    }

    private Mono<Link> plain(Throwable error) {
        return new LinkConnector(endpoint, transport, handshake, address, null)
                .connect()
                .onErrorMap(later -> isDistrust(error) && isDistrust(later) ? error : later);
    }

    private static boolean isDistrust(Throwable error) {
        return error instanceof LinkRefusedException refused && refused.failure() == DialFailure.NOT_TRUSTED;
    }

    /** Like {@link #connect()}, with the given result of the host lookup. */
    Mono<Link> linkToAny(Mono<List<InetAddress>> resolved) {
        return resolved.map(hosts -> hosts.subList(0, Math.min(MAX_ADDRESSES, hosts.size())))
                .flatMap(hosts -> linkToAny(hosts, limits.handshakeTimeout().dividedBy(hosts.size())))
                .timeout(limits.handshakeTimeout(), transport.scheduler())
                .onErrorMap(error -> DialFailures.refused(address, error));
    }

    /**
     * Gives the address that connects its share of the timeout for the handshake, then falls back to the others. An
     * explicit refusal from a peer takes precedence over a later address not responding.
     */
    private Mono<Link> linkToAny(List<InetAddress> hosts, Duration share) {
        return new HappyEyeballsConnector(endpoint, transport, address.port(), security)
                .run(hosts)
                .flatMap(won -> runHandshake(won.connection())
                        .timeout(share, transport.scheduler())
                        .onErrorResume(error -> !won.rest().isEmpty(), error -> linkToAny(won.rest(), share)
                                .onErrorMap(later -> later instanceof LinkRefusedException ? later : error)));
    }

    private Mono<Link> runHandshake(PeerConnection connection) {
        if (security != null && endpoint.isOwn(connection.channel())) {
            connection.close(LinkLoss.LOCAL);
            return Mono.error(refused(DialFailure.SELF, "it is this member itself"));
        }
        if (!endpoint.register(connection)) {
            connection.close(LinkLoss.LOCAL);
            return Mono.error(refused(DialFailure.NOT_READY, RSocketEndpoint.AT_CONNECTION_LIMIT));
        }
        return security == null
                ? exchangeHellos(connection)
                : connection.tls().over().then(Mono.defer(() -> {
                    isSecured = connection.tls().isSecured();
                    return isSecured ? exchangeHellos(connection) : unsecured(connection);
                }));
    }

    /**
     * Diagnoses a failed TLS handshake. Both a proxy without a backend and a member without TLS close the connection,
     * but only the member is evidence of a cluster.
     */
    private Mono<Link> unsecured(PeerConnection connection) {
        Throwable error = failure(connection, new ClosedChannelException());
        boolean closed = connection.end().refusal() == null && connection.end().loss() == LinkLoss.LOST;
        if (!closed
                || security == null
                || !security.isRequired()
                || linked != null
                || !(connection.channel().remoteAddress() instanceof InetSocketAddress remote)) {
            return Mono.error(error);
        }
        return new HappyEyeballsConnector(endpoint, transport, address.port(), null)
                .run(List.of(remote.getAddress()))
                .flatMap(won -> answersWithoutTls(won.connection()))
                .onErrorReturn(false)
                .flatMap(plain -> {
                    if (!plain) {
                        return Mono.error(error);
                    }
                    String detail = "it runs without TLS, which is required here. To secure a running cluster, first"
                            + " deploy with the TLS mode optional (grapevine.tls.mode)";
                    connection.tls().reportPlaintextPeer(detail);
                    return Mono.error(refused(DialFailure.NOT_TRUSTED, detail));
                });
    }

    /**
     * Sends a SETUP without a hello. It discloses nothing and cannot open a link, and every release answers it with a
     * refusal.
     */
    private static Mono<Boolean> answersWithoutTls(PeerConnection probe) {
        probe.tls().onRefusal(failure -> {});
        probe.sendFrame(
                StreamIds.CONNECTION,
                SetupFrameCodec.encode(
                        probe.alloc(), false, 0, 0, StreamIds.MIME_TYPE, StreamIds.MIME_TYPE, EmptyPayload.INSTANCE));
        return probe.end()
                .closed()
                .mapNotNull(loss -> probe.end().refusal())
                .filter(refusal -> refusal.failure() == DialFailure.NOT_A_PEER)
                .hasElement()
                .doOnCancel(() -> probe.close(LinkLoss.LOCAL));
    }

    private Mono<Link> exchangeHellos(PeerConnection connection) {
        return RSocketConnector.create()
                .setupPayload(Mono.fromSupplier(() -> DefaultPayload.create(
                        HelloCodec.encode(handshake.hello(), handshake.extension(address), connection.alloc()))))
                .dataMimeType(StreamIds.MIME_TYPE)
                .keepAlive(NO_KEEP_ALIVE, NO_KEEP_ALIVE)
                .payloadDecoder(PayloadDecoder.ZERO_COPY)
                .interceptors(interceptors -> endpoint.intercept(interceptors, connection))
                .connect(over(connection))
                .flatMap(rsocket -> rsocket.requestResponse(EmptyPayload.INSTANCE)
                        .map(welcome -> open(rsocket, connection, welcome)))
                .onErrorMap(error -> failure(connection, error))
                .doOnError(error -> connection.close(LinkLoss.LOCAL))
                .doOnCancel(() -> connection.close(LinkLoss.LOCAL));
    }

    private static ClientTransport over(PeerConnection connection) {
        return new ClientTransport() {
            @Override
            public Mono<DuplexConnection> connect() {
                return Mono.just(connection);
            }

            @Override
            public int maxFrameLength() {
                return FrameLengthCodec.FRAME_LENGTH_MASK;
            }
        };
    }

    private Link open(RSocket rsocket, PeerConnection connection, Payload welcome) {
        HelloCodec.Extended received;
        try {
            received = HelloCodec.decodeExtended(welcome.data());
        } catch (MalformedFrameException e) {
            connection.abort(RejectReason.MALFORMED_FRAME, String.valueOf(e.getMessage()));
            throw refused(DialFailure.NOT_A_PEER, String.valueOf(e.getMessage()));
        } finally {
            welcome.release();
        }
        Hello remote = received.hello();
        DialFailure failure = judge(remote, received.extension());
        if (failure != null) {
            String detail = DialFailures.describe(failure, remote);
            RejectReason counted = DialFailures.counted(failure);
            if (counted != null) {
                connection.rejected(counted, detail);
            }
            throw refused(failure, detail);
        }
        if (!connection.tls().isAdmitted(remote.member())) {
            connection.refuse(TlsSession.NOT_ADMITTED);
            throw refused(DialFailure.NOT_TRUSTED, TlsSession.NOT_ADMITTED);
        }
        connection.admit();
        handshake.admitted(received.extension());
        RSocketLink link =
                new RSocketLink(connection, remote, limits, transport.codec(), transport.scheduler(), transport::nanos);
        connection.lanesOpened();
        for (Lane lane : Lane.values()) {
            rsocket.requestChannel(link.sender(lane)).subscribe(link.receiver(lane));
        }
        endpoint.watch(link);
        return link;
    }

    private @Nullable DialFailure judge(Hello remote, Bytes extension) {
        if (linked == null) {
            return handshake.judge(remote, extension, true);
        }
        return linked.equals(remote.member().origin()) ? null : DialFailure.SUPERSEDED;
    }

    private Throwable failure(PeerConnection connection, Throwable error) {
        Refusal refusal = connection.end().refusal();
        if (error instanceof LinkRefusedException) {
            return error;
        }
        if (connection.end().loss() == LinkLoss.MALFORMED) {
            return refused(DialFailure.NOT_A_PEER, "the remote process does not use the Grapevine protocol");
        }
        // To a node that is alone, it may be its own cluster under earlier settings, and so counts as a refusal.
        if (refusal != null && connection.tls().isForeign() && handshake.otherMembers() > 0) {
            return refused(DialFailure.FOREIGN_CLUSTER, refusal.detail());
        }
        if (refusal != null) {
            return refused(
                    refusal.failure(),
                    (refusal.failure() == DialFailure.NOT_TRUSTED ? "" : "refused by the peer: ") + refusal.detail());
        }
        return connection.isOpen()
                ? refused(
                        DialFailure.NOT_A_PEER, "the remote process is a different RSocket application (" + error + ")")
                : refused(DialFailure.CLOSED, "the connection was closed during the handshake");
    }

    private LinkRefusedException refused(DialFailure failure, String detail) {
        return new LinkRefusedException(failure, "No link to " + address + ": " + detail, null);
    }
}
