package dev.grapevine.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** Automatic context propagation wraps subscribers, which must not hide that a call is nested. */
@NullMarked
class ContextPropagationTracerTest {

    @Test
    void aNestedLockIsRefusedImmediately() {
        Hooks.enableAutomaticContextPropagation();
        try (LoopbackCluster cluster = LoopbackCluster.start(1)) {
            Leases leases = cluster.node(0).leases(Replicas.all());
            Mono<Lease> same = leases.run("a", Duration.ofHours(1), Mono::just);

            for (Mono<Lease> work :
                    List.of(Mono.fromCallable(same::block), same.subscribeOn(Schedulers.boundedElastic()))) {
                StepVerifier.create(leases.run("a", Await.PATIENCE, lease -> work))
                        .expectErrorSatisfies(error -> assertThat(error).hasMessageContaining("not reentrant"))
                        .verify(Await.PATIENCE);
            }
            assertThat(Hooks.isAutomaticContextPropagationEnabled()).isTrue();
        } finally {
            Hooks.disableAutomaticContextPropagation();
        }
    }
}
