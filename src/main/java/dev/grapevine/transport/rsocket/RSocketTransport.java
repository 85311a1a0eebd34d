package dev.grapevine.transport.rsocket;

import dev.grapevine.membership.Address;
import dev.grapevine.tls.Tls;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * A transport that implements links as RSocket connections over TCP.
 *
 * <p>The server, all inbound and outbound connections and {@link #scheduler()} share one event loop thread. Host names
 * are resolved on up to two additional daemon threads, which exit when idle. RSocket-Java also sets and cancels a timer
 * on Reactor's shared {@code parallel} scheduler while it reads the first frame of a connection; no link traffic is
 * processed there.
 *
 * <p>{@link LinkLimits} bounds the resources of a link. Outbound wire frames are encoded only when the peer has granted
 * credit and fewer than {@value #WRITE_HIGH_WATER} bytes are queued for the socket.
 */
public final class RSocketTransport implements Transport {

    /** The number of bytes queued for a socket at which encoding pauses. */
    static final int WRITE_HIGH_WATER = 256 << 10;

    /** The number of bytes queued for a socket below which encoding resumes. */
    static final int WRITE_LOW_WATER = 64 << 10;

    private final LinkLimits limits;
    private final EventLoopThread thread;
    private final HostResolver resolver;
    private final Scheduler scheduler;
    private final SharedCodec codec = new SharedCodec();
    private final List<RSocketEndpoint> endpoints = new CopyOnWriteArrayList<>();

    private final @Nullable Tls tls;
    private volatile @Nullable TlsCredentials security;

    private RSocketTransport(LinkLimits limits, String name, boolean daemon, @Nullable Tls tls) {
        this.limits = limits;
        this.tls = tls;
        this.thread = new EventLoopThread("grapevine-" + name, daemon);
        this.resolver = new HostResolver(thread.loop(), "grapevine-" + name + "-dns");
        this.scheduler = Schedulers.fromExecutorService(thread.loop(), "grapevine-" + name);
    }

    /**
     * Creates a transport with a daemon thread, which starts on first use and stops on {@link #dispose()}.
     *
     * @param limits the link limits, which should be the same on all members
     * @param name the node name; the thread is named {@code grapevine-<name>}
     * @return the transport
     */
    public static RSocketTransport create(LinkLimits limits, String name) {
        return create(limits, name, true, null);
    }

    /**
     * Creates a transport with optional TLS. Its thread starts on first use and stops on {@link #dispose()}.
     *
     * @param limits the link limits, which should be the same on all members
     * @param name the node name; the thread is named {@code grapevine-<name>}
     * @param daemon whether the thread is a daemon, so that it does not keep the JVM alive
     * @param tls the TLS configuration, or null for plaintext
     * @return the transport
     */
    public static RSocketTransport create(LinkLimits limits, String name, boolean daemon, @Nullable Tls tls) {
        NettyVersionCheck.run();
        return new RSocketTransport(limits, name, daemon, tls);
    }

    /** Loads and validates the key and certificates, so that invalid ones fail the bind. */
    void secure() {
        security =
                tls == null ? null : new TlsCredentials(tls, tls.material(), limits.handshakeTimeout(), this::wallTime);
    }

    /** Replaces the TLS material for new connections. */
    void secure(TlsCredentials fresh) {
        security = fresh;
    }

    /** Returns the current TLS material, or null for plaintext. */
    @Nullable TlsCredentials security() {
        return security;
    }

    @Override
    public Scheduler scheduler() {
        return scheduler;
    }

    long nanos() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    /** Returns the wall-clock time, against which certificate validity is checked. */
    Instant wallTime() {
        return Instant.ofEpochMilli(scheduler.now(TimeUnit.MILLISECONDS));
    }

    @Override
    public LinkLimits limits() {
        return limits;
    }

    @Override
    public Mono<Endpoint> bind(Address address, Handshake handshake) {
        return Mono.defer(() -> {
            RSocketEndpoint endpoint = new RSocketEndpoint(this, address, handshake);
            endpoints.add(endpoint);
            return endpoint.bind().doOnError(error -> endpoints.remove(endpoint));
        });
    }

    @Override
    public Mono<List<Address>> resolve(Address host) {
        return withPort(resolver.resolve(host.host()), host.port());
    }

    @Override
    public Mono<List<Address>> resolveFresh(Address host, Duration maxAge) {
        return withPort(resolver.resolveFresh(host.host(), maxAge), host.port());
    }

    private Mono<List<Address>> withPort(Mono<List<InetAddress>> lookup, int port) {
        return lookup.map(found -> found.stream()
                        .map(address -> new Address(address.getHostAddress(), port))
                        .toList())
                .publishOn(scheduler);
    }

    /** A headless Service lists every pod, but CoreDNS repeats an answer for 30 s. */
    @Override
    public Duration listingDelay() {
        return Duration.ofSeconds(System.getenv("KUBERNETES_SERVICE_HOST") == null ? 0 : 35);
    }

    @Override
    public Mono<Boolean> isUnknownName(Address host, Throwable failure) {
        return resolver.isUnknown(host.host())
                .switchIfEmpty(Transport.super.isUnknownName(host, failure))
                .publishOn(scheduler);
    }

    @Override
    public Mono<Boolean> isOwnHostName(String name) {
        return resolver.isOwnHostName(name).publishOn(scheduler);
    }

    @Override
    public Mono<List<Address>> resolveService(String service) {
        return resolver.services(service).publishOn(scheduler);
    }

    /**
     * Closes any open endpoint and stops the threads. A Netty 4.2 event loop that is stopped while busy would leave its
     * sockets open.
     */
    @Override
    public Mono<Void> dispose() {
        return Flux.fromIterable(endpoints).flatMap(Endpoint::close).then(Mono.defer(() -> {
            resolver.dispose();
            Mono<Void> forgotten =
                    Mono.fromRunnable(codec::forget).subscribeOn(scheduler).then();
            return forgotten
                    .onErrorResume(RejectedExecutionException.class, disposed -> Mono.empty())
                    .then(thread.stop());
        }));
    }

    EventLoopThread thread() {
        return thread;
    }

    HostResolver resolver() {
        return resolver;
    }

    /** Returns the codec, which must be used only on the event loop. */
    SharedCodec codec() {
        return codec;
    }
}
