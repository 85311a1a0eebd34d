package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.type;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.replicated.AtomicCallException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.node.NodeShutdown;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssertAlternative;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** No input makes a core throw, so these tests reach into the node and post a result that does. */
@NullMarked
class CoreFailureTest {
    private static final Duration WAIT = Duration.ofMinutes(1);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).expectedMembers(3).start();
    private final Grapevine node = cluster.node(0);
    private final List<Lease> granted = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"calls.jobs.host", "leases.loop.host", "atomicMaps.loops.map.host"})
    void anExceptionInAnyCoreStopsTheNodeAndFailsAllCallers(String host) {
        cluster.awaitMembership(WAIT);
        cluster.advance(Duration.ofSeconds(10));
        CompletableFuture<?> holder = hold().toFuture();
        cluster.advance(Duration.ofSeconds(1));
        cluster.partition(Set.of(0), Set.of(1, 2)); // keeps the following calls in flight
        CompletableFuture<?> waiter = hold().toFuture();
        CompletableFuture<?> job = enqueue().toFuture();
        CompletableFuture<?> update = update().toFuture();
        cluster.advance(Duration.ofMillis(100));
        assertThat(List.of(holder, waiter, job, update)).noneMatch(CompletableFuture::isDone);
        assertThat(granted).singleElement().matches(Lease::isValid);

        List<String> logged = LogLines.of(NodeShutdown.class.getName(), () -> {
            assertThat(node).extracting(host, type(CoreHost.class)).actual().post(() -> {
                throw new IllegalStateException("on purpose");
            });
            cluster.advance(Duration.ofMillis(100));
        });

        assertThat(logged).filteredOn(line -> line.contains("internal error")).hasSize(1);
        assertThat(granted).noneMatch(Lease::isValid);
        failureOf(holder).isInstanceOf(LeaseLostException.class);
        failureOf(waiter).isInstanceOf(LeaseUnavailableException.class);
        failureOf(job).withMessage(StoppedErrors.MESSAGE);
        failureOf(update).isInstanceOf(AtomicCallException.class).withMessageContaining(StoppedErrors.MESSAGE);
        List<CompletableFuture<?>> later = List.of(hold().toFuture(), enqueue().toFuture(), update().toFuture());
        cluster.advance(Duration.ofMillis(100));
        assertThat(later).allMatch(CompletableFuture::isCompletedExceptionally);

        Mono<Long> next =
                cluster.node(1).leases(Replicas.majority()).run("lock", WAIT, lease -> Mono.just(lease.token()));
        Long token = cluster.await(next, WAIT);
        assertThat(token).isGreaterThan(granted.get(0).token());
    }

    private Mono<?> hold() {
        return node.leases(Replicas.majority()).run("lock", WAIT, lease -> {
            granted.add(lease);
            return Mono.never();
        });
    }

    private Mono<?> enqueue() {
        return node.queue("queue", Codecs.utf8()).enqueue("job");
    }

    private Mono<?> update() {
        return node.atomicMap("map", Codecs.utf8(), Replicas.majority()).update("key", last -> "value");
    }

    private static ThrowableAssertAlternative<?> failureOf(CompletableFuture<?> call) {
        return assertThat(call).failsWithin(Duration.ZERO).withThrowableThat().havingCause();
    }
}
