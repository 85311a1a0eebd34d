package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.RequestService;
import reactor.core.publisher.Mono;

/** A request goes to one of the members that serve its name, and runs at most once. */
public final class Requests {

    public static void main(String[] args) {
        try (Grapevine alice = start("alice");
                Grapevine bob = start("bob", alice.self().address().toString());
                Grapevine carol = start("carol", alice.self().address().toString())) {
            RequestService<String, String> greetings = greetings(carol);

            // NoResponderException means that no handler ran, so it is safe to repeat the request.
            String fallback = greetings
                    .request("Ada")
                    .onErrorReturn(NoResponderException.class, "no responder")
                    .block();
            System.out.println("before any member serves: " + fallback);

            serve(alice);
            serve(bob);
            System.out.println("request: " + greetings.request("Ada").block());

            greetings
                    .requestAll("Grace")
                    .doOnNext(answer -> System.out.println("requestAll: " + answer.value()))
                    .blockLast();

            alice.stop().block();
            System.out.println(
                    "after alice has stopped: " + greetings.request("Linus").block());
        }
    }

    private static RequestService<String, String> greetings(Grapevine node) {
        return node.service("greetings", Codecs.utf8(), Codecs.utf8());
    }

    /** When serve() has completed, the other members can call this one. */
    private static void serve(Grapevine node) {
        greetings(node)
                .serve(request -> Mono.just(node.self().name() + " greets " + request.value()))
                .block();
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
