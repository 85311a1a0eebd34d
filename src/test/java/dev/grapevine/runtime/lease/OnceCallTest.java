package dev.grapevine.runtime.lease;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.lease.LeaseName.Kind;
import dev.grapevine.simulation.SimulatedCluster;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

class OnceCallTest {

    @Test
    void aCancellationThatOvertakesTheWriteOfTheMarkerDoesNotUseUpTheName() {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(3).expectedMembers(3).seed(7).start();
        cluster.awaitMembership(ofSeconds(30));
        DefaultLeases leases = (DefaultLeases) cluster.node(0).leases(Replicas.majority());
        Disposable.Swap call = Disposables.swap();
        ReplicatedMap<String, Bytes> markers =
                beforeEachPut(cluster.node(0).map("grapevine.once", Codecs.bytes()), call::dispose);

        call.update(new OnceCall(leases, markers, new LeaseName(Kind.ONCE, "a"))
                .result()
                .subscribe());
        cluster.advance(ofSeconds(5));

        assertThat(call.isDisposed()).isTrue();
        assertThat(cluster.await(cluster.node(1).leases(Replicas.majority()).once("a", ofMinutes(5)), ofSeconds(30)))
                .isTrue();
    }

    /** Runs the action just before a put, which then proceeds as if its thread had not yet seen a cancellation. */
    @SuppressWarnings("unchecked")
    private static ReplicatedMap<String, Bytes> beforeEachPut(ReplicatedMap<String, Bytes> map, Runnable action) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            Object result = method.invoke(map, arguments);
            if (!method.getName().equals("put")) {
                return result;
            }
            action.run();
            return Mono.fromFuture(((Mono<?>) result).toFuture(), true);
        };
        return (ReplicatedMap<String, Bytes>) Proxy.newProxyInstance(
                ReplicatedMap.class.getClassLoader(), new Class<?>[] {ReplicatedMap.class}, handler);
    }
}
