package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;

/** The rules for a stream of leases. */
abstract class LeaseTck<T> extends NodeTck<T> {

    final Leases leases() {
        return node().leases(Replicas.all());
    }

    /** Leases that refuse every call, because their node has stopped. */
    final Leases unavailable() {
        Grapevine node = node();
        Leases leases = node.leases(Replicas.all());
        node.stop().block(PATIENCE);
        return leases;
    }
}
