package dev.grapevine.process;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One side of a burst of numbered messages, on default settings. Exits with an error unless the subscriber receives all in order.
 *
 * <p>Arguments: {@code style messages bytes workMicros [seed]}. Without a seed it subscribes and prints its address.
 */
final class BurstMember {

    static final String ADDRESS = "address ";

    /** Prefix of a style whose subscriber is on the publishing node. */
    static final String LOCAL = "local-";

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private BurstMember() {}

    public static void main(String[] args) {
        int count = Integer.parseInt(args[1]);
        boolean publishes = args.length > 4;
        Grapevine node = Grapevine.builder("burst")
                .bind("127.0.0.1:0")
                .seeds(publishes ? List.of(args[4]) : List.of())
                .daemon(true)
                .build();
        Topic<Bytes> topic = node.topic("t", Codecs.bytes());
        node.start().block(TIMEOUT);
        int bytes = Integer.parseInt(args[2]);
        Mono<Void> burst = topic.publishAll(Flux.range(0, count).map(i -> Bytes.wrap(new byte[bytes])));
        if (publishes) {
            node.views()
                    .filter(view -> view.size() == 2)
                    .next()
                    .then(burst)
                    .then(Mono.never())
                    .block(TIMEOUT);
            return;
        }
        Sinks.Empty<Void> done = Sinks.empty();
        AtomicLong received = new AtomicLong();
        long workNanos = Long.parseLong(args[3]) * 1_000;
        subscribe(topic, args[0].replace(LOCAL, ""), delivery -> {
            long end = System.nanoTime() + workNanos;
            while (System.nanoTime() < end) {
                Thread.onSpinWait();
            }
            if (!(delivery instanceof Message<Bytes> message) || message.sequence() != received.incrementAndGet()) {
                done.tryEmitError(new AssertionError("Unexpected " + delivery));
            } else if (received.get() == count) {
                done.tryEmitEmpty();
            }
        });
        System.out.println(ADDRESS + node.self().address());
        done.asMono().and(args[0].startsWith(LOCAL) ? burst : Mono.empty()).block(TIMEOUT);
    }

    private static void subscribe(Topic<Bytes> topic, String style, Consumer<Delivery<Bytes>> consumer) {
        if (style.equals("besideStuck")) {
            for (int i = 0; i < 10_000; i++) {
                topic.deliveries().subscribe(new BaseSubscriber<>() {
                    @Override
                    protected void hookOnSubscribe(Subscription subscription) {}
                });
            }
        }
        switch (style) {
            case "handle" ->
                topic.handle(message -> Mono.fromRunnable(() -> consumer.accept(message)))
                        .subscribe();
            case "deliveries" -> topic.deliveries().subscribe(consumer);
            case "backpressure" ->
                topic.with(SubscriberOptions.defaults().withBackpressure(Duration.ofSeconds(30)))
                        .messages()
                        .subscribe(consumer);
            default -> topic.messages().subscribe(consumer);
        }
    }
}
