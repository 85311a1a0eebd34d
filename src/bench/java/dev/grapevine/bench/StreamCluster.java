package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.StreamHost.Price;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.topic.Topic;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import tools.jackson.databind.json.JsonMapper;

/** Instances of {@link StreamHost}, and in this process their clients and a member that publishes numbered messages. */
@NullMarked
final class StreamCluster implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    /** Fewer than the server's accept queue holds. */
    private static final int CONNECTING = 1_000;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Bootstrap bootstrap = new Bootstrap().group(loop).channel(NioSocketChannel.class);
    private final List<Host> hosts = new ArrayList<>();
    private final Grapevine node =
            Grapevine.builder("bench").bind(Placement.HOST + ":0").build();
    private final Topic<Price> topic =
            node.topic(StreamHost.TOPIC, new GrapevineJson(JsonMapper.shared()).codec(Price.class));
    private volatile int published;

    StreamCluster() {
        node.start().block(PATIENCE);
    }

    Host start(List<String> options) throws IOException {
        return start(StreamHost.class, options);
    }

    Host start(Class<?> application, List<String> options) throws IOException {
        Host host = new Host(
                Stream.concat(Stream.of("-Xms1g", "-Xmx1g"), options.stream()).toList(),
                application,
                "--spring.application.name=bench",
                "--spring.cloud.bus.enabled=false", // on the class path for other tests
                "--spring.cloud.compatibility-verifier.enabled=false",
                "--server.address=" + Placement.HOST,
                "--server.port=0",
                "--grapevine.bind=" + Placement.HOST + ":0",
                "--grapevine.seeds=" + node.self().address());
        hosts.add(host);
        host.answer();
        return host;
    }

    /** Connects new clients, and waits for the first event of each. */
    List<StreamClient> open(Host host, String path, int count, boolean reads, LongConsumer latencies)
            throws IOException, InterruptedException {
        List<StreamClient> clients = Stream.generate(() -> new StreamClient(reads, latencies))
                .limit(count)
                .toList();
        Bootstrap sockets = reads ? bootstrap : bootstrap.clone().option(ChannelOption.SO_RCVBUF, 4096);
        int port = Integer.parseInt(host.ask("port"));
        clients.forEach(client -> client.connect(sockets, port, path));
        await(clients, StreamClient::isOpen);
        return clients;
    }

    /** Connects a reading client to each path, and waits for the first event of each. */
    List<StreamClient> open(Host host, List<String> paths) throws IOException, InterruptedException {
        int port = Integer.parseInt(host.ask("port"));
        List<StreamClient> clients = new ArrayList<>();
        for (String path : paths) {
            StreamClient client = new StreamClient(true, nanos -> {});
            client.connect(bootstrap, port, path);
            clients.add(client);
            if (clients.size() % CONNECTING == 0) {
                await(List.of(client), StreamClient::isOpen);
            }
        }
        await(clients, StreamClient::isOpen);
        return clients;
    }

    void reconnect(List<StreamClient> clients, int port) {
        clients.forEach(client -> client.connect(bootstrap, port, "/prices"));
    }

    /** Only one thread publishes at a time. */
    void publish(int count) {
        int first = published;
        publish(Flux.range(first, count).map(Price::now));
        published = first + count;
    }

    void publish(Flux<Price> prices) {
        topic.publishAll(prices).block(PATIENCE);
    }

    /** The number of the next message. */
    int published() {
        return published;
    }

    static void await(List<StreamClient> clients, Predicate<StreamClient> condition) throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        for (StreamClient client : clients) {
            while (!condition.test(client)) {
                if (System.nanoTime() > deadline) {
                    throw new IllegalStateException(
                            clients.stream().filter(condition.negate()).count() + " clients still wait");
                }
                Thread.sleep(5);
            }
        }
    }

    /** Waits until a process does little more than send heartbeats. */
    static void awaitIdle(Host host) throws InterruptedException {
        long before;
        do {
            before = host.processorNanos();
            Thread.sleep(1_000);
        } while (host.processorNanos() - before > 80_000_000);
    }

    @Override
    public void close() {
        node.stop().block(PATIENCE);
        hosts.forEach(Host::terminate);
        loop.shutdownGracefully();
    }
}
