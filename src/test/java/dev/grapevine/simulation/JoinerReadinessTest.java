package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** How soon a member that joins a running cluster is ready, and what an application may assume at that instant. */
@NullMarked
@Tag("ci")
class JoinerReadinessTest {

    private static final String NAME = "JoinerReadinessTest";
    private static final Duration SOON = Duration.ofSeconds(10);

    @Test
    void aSingleJoinerAndTheMembersListEachOtherWithinAFewRoundTrips() {
        Seeds.run(NAME, 10, seed -> {
            Deployment deployment =
                    new Deployment(SimulatedCluster.builder().members(9).seed(seed));
            SimulatedCluster cluster = deployment.cluster;
            deployment.stop(8);
            cluster.restart(8); // its seeds are three of the eight
            cluster.advance(Duration.ofMillis(30));
            assertThat(deployment.nodes()).allMatch(node -> node.members().size() == 9);
            cluster.await(cluster.node(8).ready(), Duration.ofMillis(80));
        });
    }

    @Test
    void aCallerKnowsTheRespondersThatAreNotItsSeedsWhenReady() {
        Seeds.run(NAME, 20, seed -> {
            Deployment deployment = new Deployment(withLatency(seed).members(5));
            deployment.stop(4);
            deployment.cluster.restart(4);
            deployment.cluster.await(deployment.cluster.node(4).ready(), SOON);
            deployment.assertAllKnowEachOther();
        });
    }

    @Test
    void aJoinerHasTheWritesThatOnlyOneMemberHoldsWhenReady() {
        Seeds.run(NAME, 10, seed -> {
            Deployment deployment =
                    new Deployment(SimulatedCluster.builder().members(3).seed(seed));
            SimulatedCluster cluster = deployment.cluster;
            cluster.partition(Set.of(0, 1), Set.of(2));
            deployment.add(joiner -> assertThat(map(joiner).size()).isEqualTo(3));
        });
    }

    @Test
    void aMemberThatDoesNotAnswerDelaysReadinessOnlyBriefly() {
        Deployment deployment = new Deployment(SimulatedCluster.builder().members(8));
        SimulatedCluster cluster = deployment.cluster;
        cluster.stall(5, Duration.ofSeconds(2));
        cluster.grow(9);
        cluster.await(cluster.node(8).ready(), Duration.ofMillis(500));
        assertThat(cluster.node(8).members()).hasSize(9);
    }

    @Test
    void membersThatStartOneAfterAnotherAreUsableWhenReady() {
        Seeds.run(NAME, 20, seed -> {
            Deployment deployment = new Deployment(withLatency(seed).members(1 + (int) (seed % 4)));
            for (int i = 0; i < 4; i++) {
                deployment.add(joiner -> {});
            }
            deployment.assertDelivered();
        });
    }

    @Test
    void aRollingDeployWithoutPausesKeepsItsMajorityAndItsWrites() {
        Seeds.run(NAME, 20, seed -> {
            int size = 3 + (int) (seed % 2) * 2;
            Deployment deployment =
                    new Deployment(withLatency(seed).members(size).expectedMembers(size));
            for (int old = 0; old < size; old++) {
                deployment.add(joiner -> assertThat(deployment.nodes())
                        .extracting(Grapevine::currentQuorum)
                        .allMatch(quorum -> quorum.isMajority() && quorum.present() == size + 1));
                deployment.assertDelivered();
                deployment.stop(old);
                Grapevine joiner = deployment.cluster.node(size + old);
                deployment.cluster.await(map(joiner).put("vote", "" + old, Replicas.majority(), SOON), SOON);
                assertThat(deployment.cluster.await(service(joiner).request("ping"), SOON))
                        .isEqualTo("ping");
                deployment.cluster.await(queue(joiner).send("job"), SOON);
            }
        });
    }

    private static SimulatedClusterBuilder withLatency(long seed) {
        Duration latency = Duration.ofMillis(1 + seed * 7 % 10);
        return SimulatedCluster.builder().seed(seed).latency(latency, latency);
    }

    private static boolean serves(int index) {
        return index % 2 == 1;
    }

    private static Topic<String> topic(Grapevine node) {
        return node.topic("news", Codecs.utf8());
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("state", Codecs.utf8());
    }

    private static RequestService<String, String> service(Grapevine node) {
        return node.service("echo", Codecs.utf8(), Codecs.utf8());
    }

    private static WorkQueue<String> queue(Grapevine node) {
        return node.queue("work", Codecs.utf8());
    }

    /** A running cluster in which every member subscribes from before its start, and every second one serves and works. */
    private static final class Deployment {
        private final SimulatedCluster cluster;
        private final Set<String> due = new HashSet<>();
        private final List<String> delivered = new ArrayList<>();

        Deployment(SimulatedClusterBuilder builder) {
            cluster = builder.start();
            cluster.onStart((index, node) -> {
                topic(node).messages().subscribe(message -> delivered.add(message.value() + " at " + index));
                RequestService<String, String> service = service(node);
                WorkQueue<String> queue = queue(node);
                if (serves(index)) {
                    service.serve(request -> Mono.just(request.value())).subscribe();
                    queue.work(job -> Mono.empty()).subscribe();
                }
            });
            cluster.await(Flux.fromIterable(nodes()).flatMap(Grapevine::ready).then(), SOON);
            cluster.advance(Duration.ofSeconds(1));
        }

        List<Integer> running() {
            return IntStream.range(0, cluster.size())
                    .filter(cluster::isRunning)
                    .boxed()
                    .toList();
        }

        List<Grapevine> nodes() {
            return running().stream().map(cluster::node).toList();
        }

        /** Starts a member, and uses the cluster at the instant at which it is ready. */
        void add(Consumer<Grapevine> check) {
            int index = cluster.size();
            List<String> keys = running().stream()
                    .map(writer -> writer + " before " + index)
                    .toList();
            running().forEach(writer -> map(cluster.node(writer))
                    .put(writer + " before " + index, "")
                    .subscribe());
            cluster.grow(index + 1);
            Grapevine joiner = cluster.node(index);
            cluster.await(joiner.ready(), SOON);
            check.accept(joiner);
            assertThat(map(joiner).snapshot().keySet()).containsAll(keys);
            assertAllKnowEachOther();
            running().forEach(publisher -> publish(publisher, publisher + " after " + index));
        }

        void assertAllKnowEachOther() {
            int size = running().size();
            int serving =
                    (int) running().stream().filter(JoinerReadinessTest::serves).count();
            for (int index : running()) {
                Grapevine node = cluster.node(index);
                assertThat(node.members()).as("members at %d", index).hasSize(size);
                assertThat(service(node).responders())
                        .as("responders at %d", index)
                        .hasSize(serving);
                assertThat(queue(node).workers()).as("workers at %d", index).hasSize(serving);
            }
        }

        private void publish(int publisher, String message) {
            topic(cluster.node(publisher)).publish(message).subscribe();
            running().forEach(subscriber -> due.add(message + " at " + subscriber));
        }

        /** Allows for one trip over a link, but not for a repair. */
        void assertDelivered() {
            cluster.advance(Duration.ofMillis(25));
            assertThat(delivered).containsAll(due).doesNotHaveDuplicates();
        }

        void stop(int index) {
            Mono<Void> stopped = cluster.node(index).joinState().then();
            cluster.stop(index);
            cluster.await(stopped, SOON);
        }
    }
}
