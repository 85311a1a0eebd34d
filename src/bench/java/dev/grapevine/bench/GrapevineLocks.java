package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import reactor.core.publisher.Mono;

/** Grapevine's leases with default settings. */
final class GrapevineLocks implements Locks {

    private final Leases leases;

    GrapevineLocks(Placement placement) {
        Grapevine node = GrapevineRequests.join(GrapevineRequests.builder(placement), placement);
        node.ready().block(Fanout.PATIENCE);
        String rule = Arguments.passed("rule", "majority");
        leases = node.leases(
                switch (rule) {
                    case "majority" -> Replicas.majority();
                    case "all" -> Replicas.all();
                    default -> throw new IllegalArgumentException("--rule takes majority or all, not " + rule);
                });
    }

    @Override
    public Mono<Void> run(String name, Mono<Void> work) {
        return leases.run(name, Fanout.PATIENCE, lease -> work);
    }
}
