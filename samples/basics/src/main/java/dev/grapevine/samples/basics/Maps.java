package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Every member holds a replica of a map. Reads and writes are local, and writes replicate in the background. */
public final class Maps {

    public static void main(String[] args) {
        try (Grapevine alice = start("alice")) {
            // A write is a Mono: nothing happens until it is subscribed to.
            alice.map("flags", Codecs.utf8()).put("dark-mode", "on").block();

            try (Grapevine bob = start("bob", alice.self().address().toString())) {
                System.out.println("bob joins later and reads dark-mode = "
                        + bob.map("flags", Codecs.utf8()).get("dark-mode"));
                followChanges(alice.map("flags", Codecs.utf8()), bob.map("flags", Codecs.utf8()));
                countTogether(alice.counter("visits"), bob.counter("visits"));
            }
        }
    }

    private static void followChanges(ReplicatedMap<String, String> atAlice, ReplicatedMap<String, String> atBob) {
        // The stream starts with the current entries. cache() lets the steps below wait on one subscription.
        Flux<MapChange<String, String>> changes =
                atAlice.changes().doOnNext(Maps::print).cache();
        changes.any(change -> change.key().equals("dark-mode")).block();

        atBob.put("beta-search", "on").block();
        changes.any(change -> change.key().equals("beta-search")).block();

        atBob.remove("dark-mode").block();
        changes.any(MapChange::isRemoval).block();
        System.out.println("alice holds " + atAlice.snapshot());
    }

    private static void print(MapChange<String, String> change) {
        System.out.println("alice sees " + change.key() + (change.isRemoval() ? " removed" : " = " + change.value()));
    }

    private static void countTogether(ReplicatedCounter atAlice, ReplicatedCounter atBob) {
        // Of concurrent writes to a key of a map, the latest wins. A counter keeps every addition.
        Mono.when(atAlice.add(2), atBob.add(3)).block();
        atAlice.awaitConverged(Duration.ofSeconds(10)).block();
        System.out.printf("alice counts %d visits, and bob counts %d%n", atAlice.value(), atBob.value());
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
