package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.Lease;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** One of three members leads. When it stops, another takes over with a higher fencing token. */
public final class Leader {

    private record Term(Grapevine leader, long token) {}

    public static void main(String[] args) {
        try (Grapevine alice = start("alice");
                Grapevine bob = start("bob", alice.self().address().toString());
                Grapevine carol = start("carol", alice.self().address().toString())) {
            Mono.when(alice.ready(), bob.ready(), carol.ready()).block();

            // All three compete. cache() lets the steps below wait on one subscription.
            Flux<Term> terms =
                    Flux.merge(compete(alice), compete(bob), compete(carol)).cache();

            Term first = terms.blockFirst();
            System.out.printf("%s leads with token %d%n", first.leader().self().name(), first.token());

            // Closing a node releases its lease. After a crash, the others wait until the lease has expired.
            first.leader().close();
            System.out.printf("%s has stopped%n", first.leader().self().name());

            // A database that rejects tokens below the highest it has seen is safe from a former leader.
            Term second =
                    terms.filter(term -> !term.leader().equals(first.leader())).blockFirst();
            System.out.printf(
                    "%s takes over with token %d%n", second.leader().self().name(), second.token());
        }
    }

    private static Flux<Term> compete(Grapevine node) {
        return node.leases().lead("importer", lease -> work(node, lease));
    }

    /** Stands in for work that only one member may do. The member leads until this ends or the lease is lost. */
    private static Flux<Term> work(Grapevine node, Lease lease) {
        return Mono.just(new Term(node, lease.token())).concatWith(Mono.never());
    }

    /** Starts a node on a free port. */
    private static Grapevine start(String name, String... seeds) {
        Grapevine node = Grapevine.builder("basics")
                .name(name)
                .bind("127.0.0.1:0")
                .seeds(seeds)
                .build();
        node.start().block();
        return node;
    }
}
