package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.AtomicMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** A cluster on default settings whose members hand out order numbers. Each call checks that no number repeats. */
@NullMarked
final class NumberedCluster {

    final SimulatedCluster cluster;

    /** The members that the seed source lists, unless the seeds are fixed. */
    final Set<Integer> listed = new TreeSet<>();

    private final List<Long> numbers = new ArrayList<>();

    private NumberedCluster(SimulatedClusterBuilder builder, boolean hasFixedSeeds) {
        IntStream.range(0, builder.members).forEach(listed::add);
        if (!hasFixedSeeds) {
            builder.seedProviders(member -> () -> Mono.fromSupplier(() ->
                    listed.stream().map(index -> "node-" + index + ":7946").toList()));
        }
        cluster = builder.start();
    }

    /** Starts members with a seed source that changes, and lets them take a first number. */
    static NumberedCluster listed(SimulatedClusterBuilder builder) {
        return new NumberedCluster(builder, false).inUse();
    }

    static NumberedCluster listed(int members) {
        return listed(SimulatedCluster.builder().members(members));
    }

    static NumberedCluster fixed(int members, int seeds) {
        return new NumberedCluster(SimulatedCluster.builder().members(members).seedMembers(seeds), true).inUse();
    }

    /** Starts members that have yet to use a majority. */
    static NumberedCluster unused(int members, int seeds) {
        return unused(SimulatedCluster.builder().members(members).seedMembers(seeds));
    }

    static NumberedCluster unused(SimulatedClusterBuilder builder) {
        NumberedCluster at = new NumberedCluster(builder, true);
        at.pass(15);
        return at;
    }

    private NumberedCluster inUse() {
        cluster.onStart((member, node) -> orders(node));
        pass(15);
        assertThat(counts(0)).isTrue();
        return this;
    }

    private static AtomicMap<String, String> orders(Grapevine node) {
        return node.atomicMap("numbers", Codecs.utf8());
    }

    Grapevine node(int member) {
        return cluster.node(member);
    }

    void pass(int seconds) {
        cluster.advance(Duration.ofSeconds(seconds));
    }

    /** Returns whether a member hands out a number before the call times out. */
    boolean counts(int member) {
        Mono<Boolean> call = orders(node(member))
                .update("orders", last -> String.valueOf(last == null ? 1 : Long.parseLong(last) + 1))
                .map(number -> numbers.add(Long.valueOf(number)))
                .onErrorReturn(false);
        boolean hasCounted = Objects.requireNonNull(cluster.await(call, Duration.ofMinutes(1)));
        assertThat(numbers).isSorted().doesNotHaveDuplicates();
        return hasCounted;
    }

    /** Returns how long a member takes to hand out a number. */
    Duration timeToCount(int member) {
        Duration began = cluster.time();
        assertThat(counts(member)).as("member %d counts", member).isTrue();
        return cluster.time().minus(began);
    }

    /** Returns the running member of a rank by age, from 0 for the oldest. */
    int byAge(int rank) {
        return IntStream.range(0, cluster.size())
                .filter(cluster::isRunning)
                .boxed()
                .sorted(Comparator.<Integer>comparingLong(
                                member -> cluster.origin(member).epoch())
                        .thenComparing(cluster::origin))
                .toList()
                .get(rank);
    }

    void cutOff(Integer... members) {
        Set<Integer> side = Set.of(members);
        cluster.partition(
                side,
                IntStream.range(0, cluster.size())
                        .boxed()
                        .filter(member -> !side.contains(member))
                        .collect(Collectors.toSet()));
    }

    /** Lists and starts one more member. */
    int add() {
        int member = cluster.size();
        listed.add(member);
        cluster.grow(member + 1);
        return member;
    }

    void awaitReady(int member) {
        cluster.await(node(member).ready(), Duration.ofMinutes(3));
    }
}
