package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Partitions that shift while voters are added and retired, aimed at the moments between the steps of each change. */
@NullMarked
@Tag("ci")
class VoterSimulationTest {

    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final Duration LIMIT = Duration.ofSeconds(2);

    @Test
    void majorityReadsSeeEveryConfirmedWriteAndAHealedClusterHasAMajority() {
        Seeds.run("VoterSimulationTest", 1_000, seed -> new Run(seed, OverlayMode.MESH).play());
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    @Tag("full")
    void majorityReadsSeeEveryConfirmedWriteBeyondAFullMesh(OverlayMode mode) {
        Seeds.run("VoterSimulationTest", 20, seed -> new Run(seed, mode).play());
    }

    private static final class Run {
        private final Random random;
        private final CensusCluster at;
        private final SimulatedCluster cluster;
        private final boolean hasStorage;
        private final List<String> history = new ArrayList<>();
        private final Set<String> confirmed = new HashSet<>();
        private List<Integer> larger = List.of();
        private int written;

        Run(long seed, OverlayMode mode) {
            random = new Random(new Random(seed).nextLong());
            hasStorage = random.nextBoolean();
            SimulatedClusterBuilder builder = SimulatedCluster.builder()
                    .members(mode.members(3) + random.nextInt(2))
                    .expectedMembers(mode.members(3))
                    .seed(seed)
                    .latency(Duration.ofMillis(1), upTo(60))
                    .replay(Seeds.replay("VoterSimulationTest", seed));
            mode.apply(builder);
            at = new CensusCluster(hasStorage ? builder.storage(SyncPolicy.ALWAYS) : builder);
            cluster = at.cluster;
        }

        void play() {
            IntStream.range(0, 1 + random.nextInt(3))
                    .mapToObj(i -> launch())
                    .toList()
                    .forEach(member -> at.await(cluster.node(member).ready()));
            if (random.nextInt(3) == 0) {
                cluster.crash(running().get(0));
                history.add("crash and early replacement");
                at.await(cluster.node(launch()).ready());
            }
            if (random.nextInt(3) == 0) {
                launch();
                at.pass(upTo(800));
            }
            for (int step = 0; step < 5; step++) {
                split();
                holdPartition();
            }

            cluster.heal();
            cluster.awaitMembership(DEADLINE);
            at.pass(Duration.ofSeconds(5));
            assertThat(readAndWrite())
                    .as("members with a majority after %s", history)
                    .hasSameSizeAs(running());
        }

        private int launch() {
            cluster.grow(cluster.size() + 1);
            return cluster.size() - 1;
        }

        private void split() {
            List<Integer> members = running();
            int cut = 1 + random.nextInt(members.size() / 2);
            larger = members.subList(cut, members.size());
            history.add(cluster.time() + " " + members.subList(0, cut) + " from " + larger);
            cluster.heal();
            cluster.partition(new TreeSet<>(members.subList(0, cut)), new TreeSet<>(larger));
        }

        /** A retirement begins 3 s after a member is declared dead. */
        private void holdPartition() {
            readAndWrite();
            cluster.runUntil(() -> cluster.node(larger.get(0)).members().size() <= larger.size(), DEADLINE);

            if (hasStorage && random.nextInt(3) == 0) {
                List<Integer> restarted = running().stream()
                        .filter(member -> !larger.contains(member))
                        .toList();
                history.add("restart " + restarted);
                restarted.forEach(cluster::crash);
                restarted.forEach(cluster::replace);
            }
            if (random.nextBoolean()) {
                at.pass(Duration.ofSeconds(3).plus(upTo(1_500)));
            } else {
                at.pass(upTo(10_000));
                readAndWrite();
                readAndWrite();
            }
        }

        /** Returns the members that have a majority. */
        private List<Integer> readAndWrite() {
            List<Integer> succeeded = new ArrayList<>();
            at.await(Flux.fromIterable(running())
                    .flatMap(this::readAndWrite)
                    .doOnNext(succeeded::add)
                    .then());
            return succeeded;
        }

        private Mono<Integer> readAndWrite(int member) {
            Set<String> earlier = new TreeSet<>(confirmed);
            String key = ++written + " by " + member;
            return at.config(member)
                    .caughtUp(Replicas.majority(), LIMIT)
                    .then(Mono.defer(() -> {
                        earlier.removeIf(at.config(member)::containsKey);
                        assertThat(earlier)
                                .as("writes that %d lacks after %s", member, history)
                                .isEmpty();
                        return at.config(member).put(key, "", Replicas.majority(), LIMIT);
                    }))
                    .doOnSuccess(none -> confirmed.add(key))
                    .thenReturn(member)
                    .onErrorComplete(NotConfirmedException.class);
        }

        /** Returns the running members in random order. */
        private List<Integer> running() {
            List<Integer> members = new ArrayList<>();
            IntStream.range(0, cluster.size()).filter(cluster::isRunning).forEach(members::add);
            Collections.shuffle(members, random);
            return members;
        }

        private Duration upTo(int millis) {
            return Duration.ofMillis(1L + random.nextInt(millis));
        }
    }
}
