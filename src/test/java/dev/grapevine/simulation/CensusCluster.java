package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import reactor.core.publisher.Mono;

/** A simulated cluster whose members restart under new ids, with the calls that tests of the census share. */
final class CensusCluster {

    static final Duration LIMIT = Duration.ofSeconds(5);

    final SimulatedCluster cluster;

    CensusCluster(SimulatedClusterBuilder builder) {
        cluster = builder.start();
        cluster.awaitMembership(Duration.ofSeconds(20));
        pass(Duration.ofSeconds(5));
    }

    ReplicatedMap<String, String> config(int member) {
        return cluster.node(member).map("config", Codecs.utf8());
    }

    void await(Mono<?> call) {
        cluster.await(call, Duration.ofMinutes(10));
    }

    /** Returns whether a majority confirms a write. */
    boolean confirms(int member, String value) {
        return succeeds(config(member).put("key", value, Replicas.majority(), LIMIT));
    }

    boolean confirms(int member) {
        return confirms(member, "any");
    }

    /** Returns whether a majority read completes. */
    boolean catchesUp(int member) {
        return succeeds(config(member).caughtUp(Replicas.majority(), LIMIT));
    }

    private boolean succeeds(Mono<Void> call) {
        Mono<Boolean> outcome = call.thenReturn(true).onErrorReturn(NotConfirmedException.class, false);
        return Objects.requireNonNull(cluster.await(outcome, LIMIT.multipliedBy(2)));
    }

    void pass(Duration time) {
        cluster.advance(time);
    }

    /** Stops members gracefully, one after the other. */
    void stop(int... members) {
        for (int member : members) {
            cluster.stop(member);
            pass(Duration.ofSeconds(3));
        }
    }

    /** Kills members together, and waits until the others have noticed. */
    void crash(int... members) {
        Arrays.stream(members).forEach(cluster::crash);
        pass(Duration.ofSeconds(30));
    }

    /** Starts members together, and waits until they are ready. */
    void start(int... members) {
        Arrays.stream(members).forEach(cluster::replace);
        Arrays.stream(members).forEach(member -> await(cluster.node(member).ready()));
    }
}
