package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import io.rsocket.Payload;
import io.rsocket.RSocket;
import io.rsocket.SocketAcceptor;
import io.rsocket.core.RSocketConnector;
import io.rsocket.core.RSocketServer;
import io.rsocket.transport.netty.client.TcpClientTransport;
import io.rsocket.transport.netty.server.CloseableChannel;
import io.rsocket.transport.netty.server.TcpServerTransport;
import io.rsocket.util.DefaultPayload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;

/**
 * How long a write of 100 bytes takes that waits for a majority of three members, beside a request and its response over bare
 * RSocket, and beside the first answer to two such requests, which is what a majority needs at the least; one at a time, in
 * turn, over loopback in one process. Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.MajorityBenchmark}.
 */
public final class MajorityBenchmark {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int BLOCK = 500;

    private MajorityBenchmark() {}

    /**
     * Measures and prints a table.
     *
     * @param args {@code --rounds}, of which the first half warms up
     */
    public static void main(String[] args) {
        int rounds = new Arguments(args).number("rounds", 40);
        List<Grapevine> nodes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            List<String> seeds =
                    nodes.stream().map(node -> node.self().address().toString()).toList();
            nodes.add(Grapevine.builder("majority")
                    .bind("127.0.0.1:0")
                    .seeds(seeds)
                    .expectedMembers(3)
                    .build()
                    .start()
                    .block(LIMIT));
        }
        nodes.get(0).views().filter(view -> view.size() == 3).next().block(LIMIT);
        ReplicatedMap<String, byte[]> map = nodes.get(0).map("flags", Codecs.utf8(), Codecs.byteArray());
        List<CloseableChannel> servers = List.of(server(), server());
        List<RSocket> clients = servers.stream().map(MajorityBenchmark::client).toList();
        byte[] value = new byte[100];
        long[] bare = new long[rounds / 2 * BLOCK];
        long[] two = new long[bare.length];
        long[] threads = new long[bare.length];
        long[] majority = new long[bare.length];
        for (int round = 0; round < rounds; round++) {
            int at = (round - rounds / 2) * BLOCK;
            measure(bare, at, () -> ask(clients.get(0), value));
            measure(two, at, () -> firstOfTwo(clients, value));
            measure(threads, at, () -> firstOfTwo(clients, value).publishOn(Schedulers.boundedElastic()));
            measure(majority, at, () -> map.put("key", value, Replicas.majority(), LIMIT));
        }
        System.out.println("| | median µs | 99 % within µs |");
        System.out.println("|---|---|---|");
        print("request and response over bare RSocket", bare);
        print("first response to two requests over bare RSocket", two);
        print("… handed to a thread for the user's code", threads);
        print("write that a majority of three has confirmed", majority);
        clients.forEach(RSocket::dispose);
        servers.forEach(CloseableChannel::dispose);
        nodes.forEach(node -> node.stop().block(LIMIT));
    }

    private static CloseableChannel server() {
        return RSocketServer.create(
                        SocketAcceptor.forRequestResponse(request -> Mono.just(DefaultPayload.create("yes"))))
                .bindNow(TcpServerTransport.create("127.0.0.1", 0));
    }

    private static RSocket client(CloseableChannel server) {
        return RSocketConnector.connectWith(TcpClientTransport.create(server.address()))
                .blockOptional(LIMIT)
                .orElseThrow();
    }

    private static Mono<Void> ask(RSocket client, byte[] value) {
        return client.requestResponse(DefaultPayload.create(value))
                .doOnNext(Payload::release)
                .then();
    }

    /** Cancels nothing, since a write is applied by the slower member too. */
    private static Mono<Void> firstOfTwo(List<RSocket> clients, byte[] value) {
        Sinks.One<Void> first = Sinks.one();
        clients.forEach(
                client -> ask(client, value).subscribe(nothing -> {}, first::tryEmitError, first::tryEmitEmpty));
        return first.asMono();
    }

    private interface Call {
        Mono<Void> begin();
    }

    private static void measure(long[] times, int at, Call call) {
        for (int i = 0; i < BLOCK; i++) {
            long start = System.nanoTime();
            call.begin().block(LIMIT);
            if (at >= 0) {
                times[at + i] = System.nanoTime() - start;
            }
        }
    }

    private static void print(String what, long[] times) {
        Arrays.sort(times);
        System.out.printf(
                Locale.ROOT,
                "| %s | %.0f | %.0f |%n",
                what,
                times[times.length / 2] / 1e3,
                times[times.length * 99 / 100] / 1e3);
    }
}
