package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.tls.TlsStatus;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.LinkRefusedException;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import dev.grapevine.wire.Hello;
import dev.grapevine.wire.HelloCodec;
import dev.grapevine.wire.Refusal;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.rsocket.exceptions.RejectedSetupException;
import io.rsocket.plugins.InterceptorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.netty.DisposableServer;
import reactor.netty.tcp.TcpServer;

/** A bound transport: the TCP server and the registry of all connections. Confined to the event loop. */
final class RSocketEndpoint implements Endpoint {

    private static final Logger LOG = LoggerFactory.getLogger(RSocketEndpoint.class);

    static final WriteBufferWaterMark WATER_MARKS =
            new WriteBufferWaterMark(RSocketTransport.WRITE_LOW_WATER, RSocketTransport.WRITE_HIGH_WATER);

    static final String AT_CONNECTION_LIMIT = "the connection limit (maxConnections) is reached";
    private static final int BACKLOG = 256;

    /** The delay for one selector iteration, which is when closed sockets are actually released. */
    private static final Duration SELECTOR_TURN = Duration.ofMillis(1);

    /** How long a graceful close waits for peers to read the remaining data. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

    private final RSocketTransport transport;
    private final LinkLimits limits;
    private final Address requested;
    private final Handshake handshake;
    private final LinkAcceptor acceptor;
    private final Sinks.Many<Link> accepted = Sinks.many().unicast().onBackpressureBuffer();
    private final Sinks.Empty<Void> closing = Sinks.empty();
    private final Set<PeerConnection> connections = new LinkedHashSet<>();
    private final KeepAliveTimer keepAlives;
    private final TlsRotator rotator;
    private final TlsStatusTracker tlsStatus;

    /** Fixed at the bind, so that no frame is dumped without the warning. */
    private final boolean logsFrames = FrameLog.isRequested();

    /** The accepted connections that have not been admitted yet, oldest first. */
    private final Set<PeerConnection> pendingHandshakes = new LinkedHashSet<>();

    private @Nullable DisposableServer server;
    private boolean closed;

    RSocketEndpoint(RSocketTransport transport, Address address, Handshake handshake) {
        this.transport = transport;
        this.limits = transport.limits();
        this.requested = address;
        this.handshake = handshake;
        this.acceptor = new LinkAcceptor(this, transport, handshake);
        this.keepAlives =
                new KeepAliveTimer(transport.thread().loop(), limits.keepAliveInterval(), handshake::otherMembers);
        this.rotator = new TlsRotator(transport, this::node, this::renew);
        this.tlsStatus = new TlsStatusTracker(transport);
    }

    Mono<Endpoint> bind() {
        transport.secure();
        return transport
                .resolver()
                .resolveToBind(requested.host())
                .flatMap(host -> server(host).bind())
                .flatMap(this::bound)
                .onErrorMap(error -> {
                    Throwable cause = error.getCause() instanceof IOException io ? io : Exceptions.unwrap(error);
                    String message = "Cannot listen on " + requested + ": " + cause.getMessage();
                    return new UncheckedIOException(
                            message, cause instanceof IOException io ? io : new IOException(cause));
                });
    }

    /**
     * Completes the bind. The endpoint may have been closed during the host lookup, before it had a server to close.
     */
    private Mono<Endpoint> bound(DisposableServer bound) {
        server = bound;
        if (!closed) {
            return Mono.just(this);
        }
        bound.dispose();
        return bound.onDispose()
                .then(Mono.delay(SELECTOR_TURN, transport.scheduler()))
                .then(Mono.error(new IllegalStateException("the endpoint was closed while binding")));
    }

    static Optional<String> setupWarning(InetSocketAddress local, @Nullable TlsCredentials security) {
        if (security != null) {
            return security.fault().map(fault -> "TLS: peers with the same configuration refuse this member: " + fault);
        }
        return local.getAddress().isLoopbackAddress()
                ? Optional.empty()
                : Optional.of("Listening on port " + local.getPort()
                        + " without TLS: anyone who can reach it can join the cluster and read or modify its data."
                        + " To close it, set a secret (grapevine.secret)");
    }

    /** Whether a dialled connection has reached this endpoint, which a failed TLS handshake would hide. */
    boolean isOwn(Channel dialled) {
        return server != null
                && server.address() instanceof InetSocketAddress bound
                && dialled.remoteAddress() instanceof InetSocketAddress remote
                && dialled.localAddress() instanceof InetSocketAddress local
                && remote.getPort() == bound.getPort()
                && remote.getAddress()
                        .equals(bound.getAddress().isAnyLocalAddress() ? local.getAddress() : bound.getAddress());
    }

    private String node() {
        Hello own = handshake.hello();
        return own.cluster() + "/" + own.member().name();
    }

    /** Runs when the node subscribes to {@link #accepted()}, because it has no name to log at bind time. */
    private void begin() {
        setupWarning((InetSocketAddress) Objects.requireNonNull(server).address(), transport.security())
                .ifPresent(warning -> LOG.warn("{}: {}", node(), warning));
        if (logsFrames) {
            LOG.warn(
                    "{}: the logger {} dumps all frames, including payloads, map values and session ids. Remove its level in production",
                    node(),
                    FrameLog.LOGGER);
        }
        if (transport.security() != null) {
            rotator.run()
                    .takeUntilOther(closing.asMono())
                    .subscribe(
                            nothing -> {},
                            error -> LOG.warn("{}: TLS: certificate rotation failed and has stopped", node(), error));
        }
    }

    private TcpServer server(InetAddress host) {
        return TcpServer.create()
                .runOn(transport.thread().group())
                .bindAddress(() -> new InetSocketAddress(host, requested.port()))
                .option(ChannelOption.SO_REUSEADDR, true)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARKS)
                .doOnChannelInit((observer, channel, remote) -> install(channel));
    }

    private void install(Channel channel) {
        PeerConnection connection = connection(channel, false);
        connection.install();
        TlsCredentials security = transport.security();
        if (security != null) {
            connection.tls().accept(security);
        }
    }

    PeerConnection connection(Channel channel, boolean dialled) {
        PeerConnection connection =
                new PeerConnection(channel, limits, dialled, handshake::rejected, dialled ? c -> {} : this::opened);
        connection.tls().onRefusal(failure -> {
            tlsStatus.refused(failure.cause());
            if (channel.remoteAddress() instanceof InetSocketAddress peer) {
                handshake.distrusted(new Address(peer.getAddress().getHostAddress(), peer.getPort()), failure.detail());
            }
        });
        return connection;
    }

    void intercept(InterceptorRegistry interceptors, PeerConnection connection) {
        if (!logsFrames) {
            FrameLog.skip(interceptors, connection);
        }
    }

    /** Handles a new inbound connection. */
    private void opened(PeerConnection connection) {
        if (closed) {
            connection.close(LinkLoss.LOCAL);
            return;
        }
        if (pendingHandshakes.size() >= limits.maxHandshakes()) {
            evict(pendingHandshakes.iterator().next());
        }
        pendingHandshakes.add(connection);
        connection.end().then(() -> pendingHandshakes.remove(connection));
        acceptor.begin(connection);
    }

    /**
     * Evicts the oldest pending connection rather than the new one. A member sends its hello immediately and is never
     * the oldest for long, whereas silent connections evict each other.
     */
    private void evict(PeerConnection oldest) {
        if (!oldest.end().isDone()) {
            oldest.rejected(
                    RejectReason.TOO_MANY_CONNECTIONS,
                    "evicted at the limit of " + limits.maxHandshakes()
                            + " pending handshakes (maxHandshakes): the oldest connection");
        }
        pendingHandshakes.remove(oldest);
        refuseAndClose(oldest);
    }

    /** Promotes a pending connection whose hello was accepted, unless the connection limit is reached. */
    boolean admit(PeerConnection connection) {
        boolean admitted = register(connection);
        if (admitted) {
            pendingHandshakes.remove(connection);
        }
        return admitted;
    }

    /** Registers a member connection. At the connection limit, counts a rejection and returns false. */
    boolean register(PeerConnection connection) {
        if (isFull("a connection with " + connection.peer())) {
            return false;
        }
        connections.add(connection);
        connection.end().then(() -> connections.remove(connection));
        return true;
    }

    boolean isFull(String what) {
        boolean full = connections.size() >= limits.maxConnections();
        if (full) {
            handshake.rejected(
                    RejectReason.TOO_MANY_CONNECTIONS,
                    what + " exceeds the limit of " + limits.maxConnections() + " connections (maxConnections)");
        }
        return full;
    }

    /** Sends a best-effort refusal and closes the connection immediately. */
    private static void refuseAndClose(PeerConnection connection) {
        connection.sendErrorAndClose(
                new RejectedSetupException(HelloCodec.encodeRefusal(new Refusal(DialFailure.NOT_READY, "full"))));
        connection.close(LinkLoss.LOCAL);
    }

    boolean isReady() {
        return !closed && accepted.currentSubscriberCount() > 0;
    }

    /** Starts the keep-alive and the TLS tracking of a new inbound or outbound link. */
    void watch(RSocketLink link) {
        keepAlives.add(link.connection());
        rotator.add(link);
        tlsStatus.add(link);
    }

    /** Opens a replacement for a dialled link, to the same IP address even if the host name now resolves to another. */
    private Mono<Link> renew(RSocketLink old) {
        InetSocketAddress remote =
                (InetSocketAddress) old.connection().channel().remoteAddress();
        Address address = new Address(remote.getAddress().getHostAddress(), remote.getPort());
        return new LinkConnector(this, transport, handshake, address, transport.security())
                .renew(old.remote().member().origin())
                .doOnNext(this::handOver);
    }

    void handOver(Link link) {
        if (accepted.tryEmitNext(link).isFailure()) {
            link.close();
        }
    }

    @Override
    public Address address() {
        int port = server == null ? requested.port() : server.port();
        return new Address(requested.host(), port);
    }

    @Override
    public Flux<Link> accepted() {
        return accepted.asFlux().doFirst(this::begin);
    }

    @Override
    public Flux<TlsStatus> tls() {
        return tlsStatus.status().takeUntilOther(closing.asMono());
    }

    @Override
    public Mono<Link> connect(Address address) {
        Mono<Link> dial = Mono.defer(() -> closed
                ? Mono.error(notReady(address))
                : new LinkConnector(this, transport, handshake, address, transport.security()).connect());
        Mono<Link> end = closing.asMono().then(Mono.error(() -> notReady(address)));
        Mono<Link> dialling = Mono.firstWithSignal(dial, end).subscribeOn(transport.scheduler());
        // The link's user cancels when it has finished. That cancellation must not reach the dial, which would close
        // the connection immediately and lose the last writes.
        return Mono.create(sink -> sink.onCancel(dialling.subscribe(sink::success, sink::error)));
    }

    private static LinkRefusedException notReady(Address address) {
        return new LinkRefusedException(
                DialFailure.NOT_READY, "No link to " + address + ": this endpoint is closed", null);
    }

    @Override
    public Mono<Void> close() {
        // If the transport is already disposed, there is nothing left to close.
        return Mono.defer(this::closeOnLoop)
                .subscribeOn(transport.scheduler())
                .onErrorResume(RejectedExecutionException.class, disposed -> Mono.empty());
    }

    private Mono<Void> closeOnLoop() {
        if (!closed) {
            closed = true;
            closing.tryEmitEmpty();
            accepted.tryEmitComplete();
        }
        List<Mono<?>> ends = new ArrayList<>();
        for (PeerConnection pending : List.copyOf(pendingHandshakes)) {
            ends.add(pending.end().closed());
            pending.close(LinkLoss.LOCAL);
        }
        for (PeerConnection connection : List.copyOf(connections)) {
            ends.add(connection.end().closed());
            connection.finish();
        }
        if (server != null) {
            ends.add(server.onDispose());
            server.dispose();
        }
        Mono<Void> ended = Mono.when(ends);
        return ended.timeout(DRAIN_TIMEOUT, Mono.defer(() -> forceClose(ended)), transport.scheduler())
                .then(Mono.delay(SELECTOR_TURN, transport.scheduler()))
                .then();
    }

    /** Closes the connections whose peers did not read the remaining data in time. */
    private Mono<Void> forceClose(Mono<Void> ended) {
        List.copyOf(connections).forEach(connection -> connection.close(LinkLoss.LOCAL));
        return ended;
    }
}
