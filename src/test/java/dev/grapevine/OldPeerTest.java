package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.Service;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.transport.Endpoint;
import dev.grapevine.transport.Handshake;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.RSocketTransport;
import dev.grapevine.wire.Hello;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.test.StepVerifier;

/** A node beside a peer that advertises protocol version 1, as the releases before 0.3.0 do. */
@Tag("real-time")
class OldPeerTest {

    private static final int MESSAGES = 1_000;

    private Grapevine node;
    private Grapevine old;

    @BeforeEach
    void startBoth() {
        node = Grapevine.builder("old-peer").bind("127.0.0.1:0").build().start().block(PATIENCE);
        old = Grapevine.builder("old-peer")
                .bind("127.0.0.1:0")
                .seeds(node.self().address().toString())
                .transport(new VersionOneTransport(RSocketTransport.create(LinkLimits.DEFAULT, "old")))
                .build();
        old.start().block(PATIENCE);
        Await.until(
                "both see each other",
                () -> node.members().size() == 2 && old.members().size() == 2);
    }

    @AfterEach
    void stopBoth() {
        Mono.when(old.stop(), node.stop()).block(PATIENCE);
    }

    @Test
    void backpressureFallsBackToTheBacklogForAnOldPublisherAndLogsThatOnce() {
        Flux<Long> received = node.topic("news", Codecs.utf8())
                .with(SubscriberOptions.DEFAULT.withBackpressure(PATIENCE))
                .messages()
                .map(Message::sequence)
                .take(MESSAGES);
        Flux<Void> publishing = Flux.range(0, MESSAGES)
                .concatMap(i -> old.topic("news", Codecs.utf8()).publish("" + i));

        List<String> log = LogLines.of("dev.grapevine", () -> StepVerifier.create(received, 0)
                .then(() -> publishing.blockLast(PATIENCE))
                .thenRequest(MESSAGES)
                .expectNextSequence(LongStream.rangeClosed(1, MESSAGES).boxed().toList())
                .expectComplete()
                .verify(PATIENCE));

        assertThat(log)
                .filteredOn(line -> line.contains("does not reach all publishers"))
                .singleElement()
                .asString()
                .contains("before 0.3.0");
    }

    @Test
    @Tag("full")
    void anOldPeerIsNeverCalled() {
        Service<String, String> service = node.service("echo", Codecs.utf8(), Codecs.utf8());
        // The peer only pretends to be old, so it would reply if it were called.
        old.service("echo", Codecs.utf8(), Codecs.utf8())
                .serve(request -> Mono.just(request.value()))
                .block(PATIENCE);

        StepVerifier.create(service.with(CallOptions.defaults().withMember(old.self()))
                        .request("hello"))
                .expectError(NoResponderException.class)
                .verify(PATIENCE);
    }

    private record VersionOneTransport(Transport delegate) implements Transport {

        @Override
        public Mono<Endpoint> bind(Address address, Handshake handshake) {
            return delegate.bind(address, new VersionOneHandshake(handshake));
        }

        @Override
        public Scheduler scheduler() {
            return delegate.scheduler();
        }

        @Override
        public LinkLimits limits() {
            return delegate.limits();
        }

        @Override
        public Mono<List<Address>> resolve(Address host) {
            return delegate.resolve(host);
        }

        @Override
        public Mono<List<Address>> resolveService(String service) {
            return delegate.resolveService(service);
        }

        @Override
        public Mono<Void> dispose() {
            return delegate.dispose();
        }
    }

    private record VersionOneHandshake(Handshake delegate) implements Handshake {

        @Override
        public Hello hello() {
            Hello hello = delegate.hello();
            return new Hello(hello.cluster(), 1, 1, hello.member());
        }

        @Override
        public @Nullable DialFailure judge(Hello remote, boolean dialled) {
            return delegate.judge(remote, dialled);
        }

        @Override
        public void rejected(RejectReason reason, String detail) {
            delegate.rejected(reason, detail);
        }
    }
}
