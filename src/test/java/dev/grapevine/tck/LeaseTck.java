package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;

/** The rules for a stream of leases. */
abstract class LeaseTck<T> extends NodeTck<T> {

    /** The kit leaves work running or cancels it, and each stop would wait for that work. */
    @Override
    final GrapevineBuilder builder() {
        return super.builder().shutdownTimeout(Duration.ofSeconds(1)).drainTimeout(Duration.ZERO);
    }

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
