package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** A simulated cluster on default settings, and the steps that tests of replicated state share. */
abstract class StateScenario {

    static final Duration LIMIT = Duration.ofSeconds(5);

    final List<Long> leftBehind = new ArrayList<>();
    SimulatedCluster cluster;

    void start(int members, long seed) {
        cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .seed(seed)
                .encoding(true)
                .observers(member -> new GrapevineObserver() {
                    @Override
                    public void leftBehind(long operations) {
                        leftBehind.add(operations);
                    }
                })
                .start();
        cluster.awaitMembership(Duration.ofSeconds(20));
        pass(3);
    }

    void pass(double seconds) {
        cluster.advance(Duration.ofMillis(Math.round(seconds * 1000)));
    }

    <T> T await(Mono<T> call) {
        return cluster.await(call, Duration.ofMinutes(5));
    }

    /** The message of the {@link NotConfirmedException}, or "confirmed". */
    String outcome(Mono<Void> call) {
        return await(call.thenReturn("confirmed")
                .onErrorResume(NotConfirmedException.class, error -> Mono.just(error.getMessage())));
    }

    void roll(int... members) {
        for (int member : members) {
            cluster.stop(member);
            pass(2);
            cluster.restart(member);
            await(cluster.node(member).ready());
            pass(2);
        }
    }

    ReplicatedMap<String, String> map(int member) {
        return cluster.node(member).map("m", Codecs.utf8());
    }

    <T> List<T> atAll(IntFunction<T> read) {
        return IntStream.range(0, cluster.size()).mapToObj(read).toList();
    }

    /** The stores that members keep open: those are compared every 10 s. */
    Set<String> openStores() {
        pass(1);
        Set<String> names = new TreeSet<>();
        List<Disposable> watchers =
                atAll(member -> cluster.node(member).comparisons().subscribe(compared -> names.add(compared.map())));
        pass(1);
        names.clear();
        pass(30);
        watchers.forEach(Disposable::dispose);
        return names;
    }
}
