package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.rsocket.tls.TlsCredentials;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.resolver.NoopAddressResolverGroup;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.netty.tcp.TcpClient;

/**
 * Connects to the first of a host's addresses that responds, following Happy Eyeballs (RFC 8305, section 5). Attempts
 * start in resolver order, each when the previous one has failed or has been pending for {@link #ATTEMPT_DELAY}. An
 * address that drops packets therefore costs 250 ms rather than the whole dial.
 *
 * <p>An instance serves one dial and is confined to the event loop.
 */
final class HappyEyeballsConnector {

    /** The connection attempt delay that RFC 8305 recommends. */
    static final Duration ATTEMPT_DELAY = Duration.ofMillis(250);

    private final RSocketEndpoint endpoint;
    private final RSocketTransport transport;
    private final int port;
    private final @Nullable TlsCredentials security;
    private final List<InetAddress> failed = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();

    /**
     * The first successful attempt.
     *
     * @param connection the established connection
     * @param rest the fallback addresses: those not tried yet, followed by those that have not responded yet
     */
    record Winner(PeerConnection connection, List<InetAddress> rest) {}

    HappyEyeballsConnector(
            RSocketEndpoint endpoint, RSocketTransport transport, int port, @Nullable TlsCredentials security) {
        this.security = security;
        this.endpoint = endpoint;
        this.transport = transport;
        this.port = port;
    }

    /**
     * Emits the first connection. If all attempts fail, the error is "connection refused" only if every address
     * refused.
     *
     * @param hosts at least one address
     */
    Mono<Winner> run(List<InetAddress> hosts) {
        List<Mono<Winner>> attempts = new ArrayList<>();
        Mono<Void> turn = Mono.empty();
        for (InetAddress host : hosts) {
            Sinks.Empty<Void> over = Sinks.empty();
            attempts.add(turn.then(connectTo(host))
                    .map(connection -> new Winner(connection, rest(hosts, host)))
                    .doOnError(error -> {
                        failed.add(host);
                        failures.add(error);
                        over.tryEmitEmpty();
                    }));
            Mono<Void> late =
                    turn.then(Mono.delay(ATTEMPT_DELAY, transport.scheduler())).then();
            turn = Mono.firstWithSignal(over.asMono(), late);
        }
        return Mono.firstWithValue(attempts).onErrorMap(all -> failures.stream()
                .filter(error -> !DialFailures.isConnectionRefused(error))
                .findFirst()
                .orElse(failures.isEmpty() ? all : failures.get(0)));
    }

    private List<InetAddress> rest(List<InetAddress> hosts, InetAddress winner) {
        int index = hosts.indexOf(winner);
        return Stream.concat(hosts.subList(index + 1, hosts.size()).stream(), hosts.subList(0, index).stream())
                .filter(host -> !failed.contains(host))
                .toList();
    }

    private Mono<PeerConnection> connectTo(InetAddress host) {
        InetSocketAddress remote = new InetSocketAddress(host, port);
        return TcpClient.newConnection()
                // Must precede runOn: otherwise Reactor Netty creates a resolver for the event loop and leaks both.
                .resolver(NoopAddressResolverGroup.INSTANCE)
                .runOn(transport.thread().group())
                .remoteAddress(() -> remote)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) Math.min(
                        Integer.MAX_VALUE, transport.limits().handshakeTimeout().toMillis()))
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, RSocketEndpoint.WATER_MARKS)
                .doOnChannelInit((observer, channel, peer) -> install(channel))
                .connect()
                .flatMap(connected -> rejectSelfConnect(connected.channel()));
    }

    private void install(Channel channel) {
        PeerConnection connection = endpoint.connection(channel, true);
        connection.install();
        if (security != null) {
            connection.tls().dial(security);
        }
    }

    /**
     * Detects a TCP self-connect. A dial to a closed port in the ephemeral range can be assigned that same source port,
     * and then succeeds as a simultaneous open although nothing is listening.
     */
    private static Mono<PeerConnection> rejectSelfConnect(Channel channel) {
        PeerConnection connection = channel.pipeline().get(PeerConnection.class);
        if (channel.localAddress().equals(channel.remoteAddress())) {
            connection.close(LinkLoss.LOCAL);
            return Mono.error(new ConnectException("Connection refused: connected to itself"));
        }
        return Mono.just(connection);
    }
}
