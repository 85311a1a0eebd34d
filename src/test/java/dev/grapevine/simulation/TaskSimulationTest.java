package dev.grapevine.simulation;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** One long run, with the number of repeats that the manual leads with, and a task with a fixed delay. */
@Tag("full")
class TaskSimulationTest {

    private static final int REPEATS = 3;

    @Test
    void aRollingDeployOfTenMembersThatAlwaysStopsTheRunnerNextUsesAtMostTwoRepeats() {
        Seeds.run("TaskSimulationTest", 10, seed -> {
            Scenario scenario = new Scenario(seed, 10);

            scenario.deploy();

            assertThat(scenario.outcomes()).containsExactly(Status.SUCCEEDED);
            assertThat(scenario.starts).isBetween(2, 3);
        });
    }

    @Test
    void aRunCompletesOnceUnlessStopsKillsAndPausesExceedItsRepeats() {
        Seeds.run("TaskSimulationTest", 40, seed -> {
            Scenario scenario = new Scenario(seed, 3 + Math.floorMod(seed, 3));
            int faults = scenario.random.nextInt(1, REPEATS + 2);

            for (int fault = 1; fault <= faults; fault++) {
                scenario.awaitStart(fault);
                scenario.interrupt();
            }

            assertThat(scenario.outcomes()).containsExactly(faults > REPEATS ? Status.INTERRUPTED : Status.SUCCEEDED);
            assertThat(scenario.starts).isEqualTo(1 + Math.min(faults, REPEATS));
        });
    }

    @Test
    void aFixedDelaySeparatesAllRunsDespiteStopsKillsAndPauses() {
        Seeds.run("TaskSimulationTest", 20, seed -> {
            Scenario scenario = new Scenario(seed, 3 + Math.floorMod(seed, 3), Duration.ofSeconds(15));

            for (int fault = 0; fault < 4; fault++) {
                scenario.awaitStart(scenario.starts + 1);
                scenario.interrupt();
            }

            scenario.awaitStart(scenario.starts + 1);
        });
    }

    private static final class Scenario {

        private final SplittableRandom random;
        private final SimulatedCluster cluster;
        private final Map<Integer, Lease> leases = new HashMap<>();
        private final List<Status> outcomes = new ArrayList<>();
        private Instant planned;
        private int runner;
        private int starts;
        private Duration notBefore = Duration.ZERO;

        Scenario(long seed, int members) {
            this(seed, members, Duration.ZERO);
        }

        /** With a delay, the task instead makes short runs, which are not repeated. */
        Scenario(long seed, int members, Duration delay) {
            random = new SplittableRandom(seed);
            cluster = SimulatedCluster.builder()
                    .members(members)
                    .expectedMembers(members)
                    .seed(seed)
                    .start();
            cluster.awaitMembership(ofMinutes(1));
            Replicas rule = random.nextBoolean() ? Replicas.majority() : Replicas.all();
            if (!delay.isZero()) {
                cluster.onStart((member, node) -> node.leases(rule)
                        .schedule("poll", Schedule.fixedDelay(delay), (lease, time) -> poll(member, lease, delay))
                        .subscribe());
                return;
            }
            cluster.onStart((member, node) -> node.leases(rule)
                    .schedule(
                            "nightly",
                            this::next,
                            TaskOptions.defaults().withMaxRepeats(REPEATS),
                            (lease, time) -> run(member, lease, time))
                    .map(ScheduledRun::status)
                    .subscribe(outcomes::add));
        }

        private Optional<Instant> next(Instant after) {
            if (planned == null) {
                planned = after.plusSeconds(20);
            }
            return Optional.of(planned).filter(after::isBefore);
        }

        private Mono<Long> run(int member, Lease lease, Instant time) {
            if (!time.equals(planned) || leases.values().stream().anyMatch(Lease::isValid)) {
                cluster.report("the run for " + time + " overlaps another, or was not planned");
            }
            leases.put(member, lease);
            runner = member;
            starts++;
            return Mono.delay(ofMinutes(5), cluster.scheduler());
        }

        private Mono<Long> poll(int member, Lease lease, Duration delay) {
            if (cluster.time().compareTo(notBefore) < 0
                    || leases.values().stream().anyMatch(Lease::isValid)) {
                cluster.report("a run overlaps another, or starts before " + notBefore);
            }
            leases.put(member, lease);
            runner = member;
            starts++;
            // A run goes on for as long as its lease is valid, however it ends.
            return Flux.interval(Duration.ZERO, Duration.ofMillis(100), cluster.scheduler(member))
                    .onBackpressureDrop()
                    .take(random.nextInt(1, 300))
                    .filter(tick -> lease.isValid())
                    .doOnNext(tick -> notBefore = cluster.time().plus(delay))
                    .count();
        }

        void awaitStart(int count) {
            assertThat(cluster.runUntil(() -> starts == count, ofMinutes(2))).isTrue();
            cluster.advance(upTo(20));
        }

        void deploy() {
            awaitStart(1);
            boolean hasSurge = random.nextBoolean();
            List<Integer> old =
                    new ArrayList<>(IntStream.range(0, cluster.size()).boxed().toList());
            while (!old.isEmpty()) {
                int member = old.remove(Math.max(0, old.indexOf(runner)));
                int expected = member == runner ? starts + 1 : starts;
                if (hasSurge) {
                    add();
                    cluster.stop(member);
                } else {
                    stop(member);
                    cluster.advance(upTo(20));
                    add();
                }
                awaitStart(expected);
            }
        }

        void interrupt() {
            int member = runner;
            switch (random.nextInt(3)) {
                case 0 -> {
                    add();
                    stop(member);
                }
                case 1 -> {
                    cluster.crash(member);
                    leases.remove(member);
                    cluster.advance(upTo(30));
                    add();
                }
                default -> {
                    Duration pause = upTo(40).plusSeconds(10);
                    cluster.stall(member, pause);
                    cluster.advance(pause);
                }
            }
        }

        List<Status> outcomes() {
            cluster.runUntil(() -> !outcomes.isEmpty(), ofMinutes(7));
            cluster.advance(ofMinutes(1));
            return outcomes;
        }

        private void add() {
            cluster.grow(cluster.size() + 1);
            cluster.await(cluster.node(cluster.size() - 1).ready(), ofMinutes(1));
        }

        private void stop(int member) {
            cluster.stop(member);
            cluster.await(cluster.node(member).stop(), ofMinutes(1));
        }

        private Duration upTo(int seconds) {
            return Duration.ofMillis(random.nextLong(seconds * 1_000L));
        }
    }
}
