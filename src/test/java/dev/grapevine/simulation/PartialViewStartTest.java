package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Schedule;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.topic.Topic;
import dev.grapevine.transport.LinkLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** All members of a cluster that is too large for a full mesh start together. */
@NullMarked
@Tag("full")
class PartialViewStartTest {

    private static final int MEMBERS = 14;

    @Test
    void allBecomeReadyAlthoughLinksCloseDuringTheirInitialSync() {
        Seeds.run("PartialViewStartTest", 20, seed -> {
            SimulatedCluster cluster =
                    builder().seed(seed).latency(ofMillis(40), ofMillis(40)).start();
            Random random = new Random(seed);
            for (int reset = 0; reset < 60; reset++) {
                int member = random.nextInt(MEMBERS);
                Set<Integer> others = Set.copyOf(IntStream.range(0, MEMBERS)
                        .filter(other -> other != member)
                        .boxed()
                        .toList());
                Partition firewall = cluster.faults().reject(Set.of(member), others);
                cluster.advance(ofMillis(100));
                firewall.heal();
            }

            cluster.await(
                    Flux.range(0, MEMBERS)
                            .flatMap(member -> cluster.node(member).ready())
                            .then(),
                    ofSeconds(30));

            assertThat(IntStream.range(0, MEMBERS))
                    .allMatch(member ->
                            cluster.node(member).initialSync().unmetConditions().isEmpty());
        });
    }

    @Test
    void aJoinerThatReachesOnlyItsSeedReceivesNewMessagesPromptlyAndNoOldOnes() {
        Seeds.run("PartialViewStartTest", 10, seed -> {
            SimulatedCluster cluster = builder().seed(seed).start();
            cluster.advance(ofSeconds(10));
            Topic<String> topic = cluster.node(5).topic("t", Codecs.utf8());
            cluster.await(topic.publish("old"), ofSeconds(1));
            cluster.advance(ofSeconds(5));

            cluster.grow(MEMBERS + 1);
            cluster.partition(
                    Set.of(MEMBERS),
                    Set.copyOf(IntStream.range(1, MEMBERS).boxed().toList()));
            List<String> received = new ArrayList<>();
            cluster.node(MEMBERS)
                    .topic("t", Codecs.utf8())
                    .messages()
                    .subscribe(message -> received.add(message.value()));
            cluster.advance(ofMillis(500));
            cluster.await(topic.publish("new"), ofSeconds(1));

            cluster.advance(ofSeconds(3));
            assertThat(received).containsExactly("new");
            cluster.heal();
            cluster.advance(ofSeconds(15));
            assertThat(received).containsExactly("new");
        });
    }

    @Test
    void majorityCallsOfEveryMemberNameMaxConnectionsIfFoundingExceedsIt() {
        SimulatedCluster cluster = builder()
                .expectedMembers(MEMBERS)
                .links(LinkLimits.defaults().withMaxConnections(18))
                .start();
        cluster.advance(ofSeconds(20));

        Flux<String> errors = Flux.range(0, MEMBERS).flatMap(member -> cluster.node(member)
                .map("m", Codecs.utf8())
                .put("k" + member, "v", Replicas.majority(), ofSeconds(3))
                .thenReturn("confirmed")
                .onErrorResume(error -> Mono.just(error.toString())));

        assertThat(cluster.await(errors.collectList(), ofSeconds(10)))
                .hasSize(MEMBERS)
                .allMatch(error -> error.contains("grapevine.links.max-connections"));
    }

    @Test
    void schedulesNameMaxConnectionsIfFoundingExceedsIt() {
        SimulatedCluster cluster = builder()
                .expectedMembers(MEMBERS)
                .links(LinkLimits.defaults().withMaxConnections(18))
                .start();
        cluster.advance(ofSeconds(10));
        IntStream.range(0, MEMBERS).forEach(member -> cluster.node(member)
                .leases(Replicas.majority())
                .schedule("task", Schedule.fixedRate(ofSeconds(5)), (lease, planned) -> Mono.empty())
                .subscribe());

        assertThat(LogLines.of("dev.grapevine.runtime.lease.TaskRunner", () -> cluster.advance(ofSeconds(20))))
                .isNotEmpty()
                .allMatch(line -> line.contains("grapevine.links.max-connections"));
    }

    private static SimulatedClusterBuilder builder() {
        return OverlayMode.PARTIAL.apply(SimulatedCluster.builder().members(MEMBERS));
    }
}
