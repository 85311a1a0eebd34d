package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** All members are workers and responders, including member 1, whose link is bad. */
@NullMarked
@Tag("ci")
class BadLinkWorkerTest {

    private static SimulatedCluster start(long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(3 + (int) (seed % 3))
                .seed(seed)
                .start();
        cluster.awaitMembership(ofSeconds(30));
        return cluster;
    }

    private static WorkQueue<String> queue(SimulatedCluster cluster, int member) {
        return cluster.node(member)
                .queue("jobs", Codecs.utf8(), QueueOptions.<String>defaults().withKey(job -> job.split(" ", 2)[0]));
    }

    @Test
    void jobsOfOneKeyDoNotOverlapWhileAgreementsLeaveOutALaggingMember() {
        Seeds.run("BadLinkWorkerTest", TestScale.size(10, 40), seed -> {
            SimulatedCluster cluster = start(seed);
            SimulationRandom random = SimulationRandom.derive(seed, "jobs");
            List<String> running = new ArrayList<>();
            List<String> overlaps = new ArrayList<>();
            AtomicInteger done = new AtomicInteger();
            for (int member = 0; member < cluster.size(); member++) {
                queue(cluster, member)
                        .work(job -> {
                            if (running.contains(job.value())) {
                                overlaps.add(job.value());
                            }
                            running.add(job.value());
                            return Mono.delay(ofSeconds(12), cluster.scheduler())
                                    .doOnNext(end -> {
                                        running.remove(job.value());
                                        done.incrementAndGet();
                                    })
                                    .then();
                        })
                        .subscribe();
            }
            cluster.advance(ofSeconds(5));
            cluster.faults().distantLink(1, ofMillis(420));
            for (int key = 0; key < 10; key++) {
                for (int member = 0; member < 3; member++) {
                    Mono.delay(ofMillis(random.nextInt(600)), cluster.scheduler())
                            .then(queue(cluster, member).enqueue("k" + key))
                            .subscribe();
                }
                cluster.advance(ofSeconds(10));
            }
            cluster.runUntil(() -> done.get() == 30, ofSeconds(400));

            assertThat(overlaps).isEmpty();
            assertThat(done).hasValue(30);
        });
    }

    @Test
    void aKeyedJobWaitsForTheOnlyOtherMemberWhileThatIsPresent() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(2).seed(1).start();
        assertNoOverlapAcrossAShortPartition(cluster, Set.of(0), () -> {
            queue(cluster, 0).enqueue("k").subscribe();
            queue(cluster, 1).enqueue("k").subscribe();
        });
    }

    @Test
    void aKeyedJobWithAChosenIdWaitsForAMajority() {
        SimulatedCluster cluster = start(3);
        assertNoOverlapAcrossAShortPartition(cluster, Set.of(0, 2), () -> {
            queue(cluster, 1).enqueue("k", JobOptions.defaults().withId("a")).subscribe();
            queue(cluster, 0).enqueue("k", JobOptions.defaults().withId("b")).subscribe();
        });
    }

    private static void assertNoOverlapAcrossAShortPartition(
            SimulatedCluster cluster, Set<Integer> others, Runnable enqueue) {
        List<String> events = work(cluster, ofSeconds(5));
        cluster.partition(others, Set.of(1));
        enqueue.run();
        cluster.advance(ofSeconds(4));
        cluster.heal();
        cluster.advance(ofSeconds(30));

        assertThat(events).containsExactly("start", "end", "start", "end");
    }

    @Test
    void theEarlierJobOfARemovedMemberWaitsForTheRunningOneAfterItsReturn() {
        SimulatedCluster cluster = start(3);
        List<String> events = work(cluster, ofSeconds(20));
        cluster.partition(Set.of(0, 2), Set.of(1));
        queue(cluster, 1).enqueue("k").subscribe();
        cluster.advance(ofSeconds(1));
        cluster.stall(1, ofSeconds(35));
        cluster.advance(ofSeconds(30));
        queue(cluster, 0).enqueue("k").subscribe();
        cluster.advance(ofSeconds(1));
        cluster.heal();
        cluster.advance(ofSeconds(60));

        assertThat(events).containsExactly("start", "end", "start", "end");
    }

    @Test
    void aJobSentToAMemberThatLosesLargePacketsReleasesItsKeyOnTheNextConnections() {
        Seeds.run("BadLinkWorkerTest", TestScale.size(3, 20), seed -> {
            SimulatedCluster cluster = start(seed);
            List<String> events = work(cluster, ofMillis(10));
            cluster.faults().mtuBlackHole(1);
            Flux.interval(ofMillis(20), cluster.scheduler())
                    .concatMap(tick ->
                            cluster.node(0).map("feed", Codecs.byteArray()).put("k", new byte[2_000]))
                    .subscribe();
            cluster.advance(ofMillis(50));
            for (int job = 0; job < cluster.size(); job++) {
                queue(cluster, 0).send("k").subscribe();
            }
            cluster.advance(ofSeconds(5));

            assertThat(String.join("", events)).isEqualTo("startend".repeat(cluster.size()));
        });
    }

    private static List<String> work(SimulatedCluster cluster, Duration length) {
        List<String> events = new ArrayList<>();
        for (int member = 0; member < cluster.size(); member++) {
            queue(cluster, member)
                    .work(job -> {
                        events.add("start");
                        return Mono.delay(length, cluster.scheduler())
                                .doOnNext(end -> events.add("end"))
                                .then();
                    })
                    .subscribe();
        }
        cluster.advance(ofSeconds(10));
        return events;
    }

    @Test
    void requestsAndKeyedJobsAvoidALossyMember() {
        Seeds.run("BadLinkWorkerTest", TestScale.size(10, 40), seed -> {
            SimulatedCluster cluster = start(seed);
            List<Duration> delays = new ArrayList<>();
            for (int member = 0; member < cluster.size(); member++) {
                queue(cluster, member)
                        .work(job -> Mono.fromRunnable(
                                () -> delays.add(cluster.time().minus(Duration.parse(job.value())))))
                        .subscribe();
                cluster.node(member)
                        .service("echo", Codecs.utf8(), Codecs.utf8())
                        .serve(request -> Mono.just(request.value()))
                        .subscribe();
            }
            var echo = cluster.node(0).service("echo", Codecs.utf8(), Codecs.utf8());
            cluster.advance(ofSeconds(5));
            cluster.faults().lossyLink(1, 0.4);
            Flux.interval(ofMillis(100), cluster.scheduler())
                    .take(100)
                    .flatMap(tick -> echo.request("").onErrorComplete())
                    .subscribe();
            cluster.advance(ofSeconds(10));

            for (int i = 0; i < 300; i++) {
                queue(cluster, 0).enqueue(cluster.time().toString()).subscribe();
                echo.request(cluster.time().toString())
                        .subscribe(sent -> delays.add(cluster.time().minus(Duration.parse(sent))));
                cluster.advance(ofMillis(200));
            }

            assertThat(delays).filteredOn(delay -> delay.toMillis() > 200).isEmpty();
            assertThat(delays).hasSize(600);
        });
    }
}
