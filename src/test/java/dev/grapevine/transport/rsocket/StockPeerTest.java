package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.MembershipFrame.Ack;
import dev.grapevine.protocol.frame.MembershipFrame.Ping;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.wire.FrameCodec;
import dev.grapevine.wire.Hello;
import dev.grapevine.wire.HelloCodec;
import io.netty.buffer.ByteBufAllocator;
import io.rsocket.Payload;
import io.rsocket.RSocket;
import io.rsocket.core.RSocketConnector;
import io.rsocket.core.RSocketServer;
import io.rsocket.transport.netty.client.TcpClientTransport;
import io.rsocket.transport.netty.server.CloseableChannel;
import io.rsocket.transport.netty.server.TcpServerTransport;
import io.rsocket.util.DefaultPayload;
import io.rsocket.util.EmptyPayload;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.netty.resources.LoopResources;
import reactor.netty.tcp.TcpClient;
import reactor.netty.tcp.TcpServer;
import reactor.test.StepVerifier;

/** Unmodified RSocket-Java, used as the wire format's page describes, is a node's peer. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class StockPeerTest {

    private static final String CLUSTER = "stock";
    private static final int CONTROL = 0;
    private static final int DATA = 2;
    private static final int LANES = 4;

    /** Each message fills a wire frame of its own, so both directions need many grants of credit. */
    private static final List<String> MESSAGES = IntStream.range(
                    0, 5 * LinkLimits.defaults().framesInFlight())
            .mapToObj(i -> i + "x".repeat(40_000))
            .toList();

    private final Disposable.Composite resources = Disposables.composite();
    private final LoopResources loops = LoopResources.create("stock", 1, true);
    private final Origin origin = new Origin(new MemberId(1, 2), System.currentTimeMillis());
    private final Sinks.Many<Frame> received = Sinks.many().replay().all();
    private final AtomicInteger openLanes = new AtomicInteger();
    private final List<RSocket> connections = new CopyOnWriteArrayList<>();
    private final Sinks.One<Hello> nodeHello = Sinks.one();
    private final Sinks.Empty<Void> startPublishing = Sinks.empty();

    /** The client listens too, since a node checks the address of a member that it loses. */
    private final CloseableChannel server = Objects.requireNonNull(RSocketServer.create((setup, requester) -> {
                nodeHello.tryEmitValue(HelloCodec.decode(setup.data()));
                connections.add(requester);
                return Mono.just(new Acceptor());
            })
            .bind(TcpServerTransport.create(TcpServer.create().host("127.0.0.1").runOn(loops)))
            .block(Await.PATIENCE));

    private void disconnect() {
        server.dispose();
        server.onClose().block(Await.PATIENCE);
        for (RSocket connection : connections) {
            connection.dispose();
            connection.onClose().onErrorComplete().block(Await.PATIENCE);
        }
    }

    @AfterEach
    void stop() {
        resources.dispose();
        disconnect();
        loops.disposeLater(Duration.ZERO, Duration.ofSeconds(1)).block(Await.PATIENCE);
    }

    @Test
    void aStockClientJoinsANodeAndExchangesMessages() {
        try (Grapevine node = builder().build()) {
            node.start().block(Await.PATIENCE);
            TcpClient client = TcpClient.newConnection()
                    .host("127.0.0.1")
                    .port(node.self().address().port())
                    .runOn(loops);
            RSocket rsocket = Objects.requireNonNull(RSocketConnector.create()
                    .dataMimeType("application/vnd.grapevine")
                    .setupPayload(hello())
                    .connect(TcpClientTransport.create(client))
                    .block(Await.PATIENCE));
            connections.add(rsocket);

            resources.add(rsocket.requestResponse(EmptyPayload.INSTANCE).subscribe(welcome -> {
                nodeHello.tryEmitValue(HelloCodec.decode(welcome.data()));
                for (int lane = 0; lane < LANES; lane++) {
                    Payload opening = DefaultPayload.create(new byte[] {(byte) (3 + 2 * lane)});
                    rsocket.requestChannel(outbound(lane).startWith(opening)).subscribe(new Inbound());
                }
            }));

            exchangeMessages(node);
        }
    }

    @Test
    void aNodeJoinsAStockServerAndExchangesMessages() {
        try (Grapevine node =
                builder().seeds("127.0.0.1:" + server.address().getPort()).build()) {
            resources.add(node.start().onErrorComplete().subscribe());

            exchangeMessages(node);
        }
    }

    private static GrapevineBuilder builder() {
        return Grapevine.builder(CLUSTER).bind("127.0.0.1:0");
    }

    private void exchangeMessages(Grapevine node) {
        Topic<String> toNode = node.topic("in", Codecs.utf8());
        Await.until("the peer is a member", () -> node.members().stream()
                .anyMatch(member -> member.origin().equals(origin)));
        StepVerifier.create(nodeHello.asMono())
                .assertNext(hello -> assertThat(hello.member().origin())
                        .isEqualTo(node.self().origin()))
                .verifyComplete();

        StepVerifier.create(toNode.messages().map(Message::value).take(MESSAGES.size()))
                .then(startPublishing::tryEmitEmpty)
                .expectNextSequence(MESSAGES)
                .expectComplete()
                .verify(Await.PATIENCE);

        resources.add(node.topic("out", Codecs.utf8())
                .publishAll(Flux.fromIterable(MESSAGES))
                .subscribe());
        StepVerifier.create(received.asFlux()
                        .ofType(Publications.class)
                        .flatMapIterable(Publications::payloads)
                        .map(Bytes::utf8)
                        .take(MESSAGES.size()))
                .expectNextSequence(MESSAGES)
                .expectComplete()
                .verify(Await.PATIENCE);
        assertThat(connections).as("connections, none of which was replaced").hasSize(1);
        disconnect(); // this peer would not acknowledge the node's leave
    }

    private Payload hello() {
        Address address = new Address("127.0.0.1", server.address().getPort());
        Hello hello = new Hello(
                CLUSTER,
                Hello.PROTOCOL_VERSION,
                Hello.PROTOCOL_VERSION,
                new Member(origin, "stock", address, "", Map.of()));
        return DefaultPayload.create(HelloCodec.encode(hello, ByteBufAllocator.DEFAULT));
    }

    /** Answers pings on the control lane, and publishes on the data lane. No lane completes. */
    private Flux<Payload> outbound(int lane) {
        Flux<Frame> frames =
                switch (lane) {
                    case CONTROL ->
                        received.asFlux().ofType(Ping.class).map(ping -> new Ack(ping.sequence(), List.of()));
                    case DATA ->
                        startPublishing
                                .asMono()
                                .thenMany(Flux.range(0, MESSAGES.size()))
                                .map(i -> new Publications(origin, "in", i + 1, List.of(Bytes.utf8(MESSAGES.get(i)))));
                    default -> Flux.empty();
                };
        return frames.map(frame ->
                        DefaultPayload.create(new FrameCodec().encode(List.of(frame), ByteBufAllocator.DEFAULT)))
                .concatWith(Flux.never());
    }

    private final class Acceptor implements RSocket {

        @Override
        public Mono<Payload> requestResponse(Payload request) {
            return Mono.just(hello());
        }

        @Override
        public Flux<Payload> requestChannel(Publisher<Payload> payloads) {
            Flux.from(payloads).skip(1).subscribe(new Inbound());
            return outbound(openLanes.getAndIncrement());
        }
    }

    /** Grants a window, and returns the credit of each wire frame. */
    private final class Inbound extends BaseSubscriber<Payload> {

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            request(8);
        }

        @Override
        protected void hookOnNext(Payload payload) {
            new FrameCodec().decode(payload.data()).frames().forEach(received::tryEmitNext);
            request(1);
        }

        @Override
        protected void hookOnError(Throwable closed) {
            received.tryEmitError(closed);
        }
    }
}
