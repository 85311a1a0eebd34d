package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.header.Headers;
import dev.grapevine.topic.Message;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** A topic delivers each message to the subscribers on all members, in the order of its publisher. */
public final class Topics {

    record Price(String item, int cents) {}

    private static final Codec<Price> PRICE = JsonCodec.of(Price.class);

    public static void main(String[] args) {
        try (Grapevine alice = start("alice");
                Grapevine bob = start("bob", alice.self().address().toString())) {
            broadcast(alice, bob);
            handleWithPattern(alice, bob);
        }
    }

    private static void broadcast(Grapevine alice, Grapevine bob) {
        Flux<Price> feed = Flux.just(new Price("apple", 42), new Price("pear", 55), new Price("plum", 18));

        // A subscriber receives what is published after it has subscribed. Mono.when subscribes from left to right.
        Mono.when(receive(alice, 3), receive(bob, 3), bob.topic("prices", PRICE).publishAll(feed))
                .block();
    }

    private static Flux<Message<Price>> receive(Grapevine node, int count) {
        return node.topic("prices", PRICE)
                .messages()
                .take(count)
                .doOnNext(message -> System.out.printf(
                        "%s receives #%d %s%n", node.self().name(), message.sequence(), message.value()));
    }

    private static void handleWithPattern(Grapevine alice, Grapevine bob) {
        Sinks.Empty<Void> handled = Sinks.empty();

        // Unlike a subscriber of messages(), a handler is called again if it fails.
        alice.matching("orders.*", Codecs.utf8())
                .handleWithHeaders((message, headers) -> Mono.fromRunnable(() -> {
                    System.out.printf(
                            "alice handles %s from %s for tenant %s%n",
                            message.value(), message.topic(), headers.get("tenant"));
                    handled.tryEmitEmpty();
                }))
                .subscribe();

        bob.topic("orders.paid", Codecs.utf8())
                .publish("order-7", Headers.of("tenant", "acme"))
                .block();
        handled.asMono().block(); // publish() does not wait for the delivery
    }

    /** Starts a node on a free port, and waits until it has joined its seeds and holds their state. */
    private static Grapevine start(String name, String... seeds) {
        Grapevine node = Grapevine.builder("basics")
                .name(name)
                .bind("127.0.0.1:0")
                .seeds(seeds)
                .build();
        node.start().then(node.ready()).block();
        return node;
    }
}
