package dev.grapevine.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.test.StepVerifier;

/** What the methods of a test are given without Spring. */
@GrapevineCluster(members = 2)
@Tag("real-time")
class GrapevineClusterTest {

    private static final Duration SOON = Duration.ofSeconds(20);
    private static final List<LoopbackCluster> GIVEN = new ArrayList<>();

    private LoopbackCluster before;

    @BeforeEach
    void keep(LoopbackCluster cluster) {
        before = cluster;
        GIVEN.add(cluster);
    }

    /** After the last test everything that was given to one is closed. */
    @AfterAll
    static void allAreClosed() {
        assertThat(GIVEN).hasSizeGreaterThan(2);
        Set<String> names = new HashSet<>();
        for (LoopbackCluster cluster : GIVEN) {
            names.add(cluster.node(0).cluster());
            for (int i = 0; i < cluster.size(); i++) {
                assertThat(cluster.node(i).currentState()).isEqualTo(JoinState.STOPPED);
            }
        }
        assertThat(names).as("clusters").hasSameSizeAs(GIVEN);
    }

    @Test
    void theMembersHaveMetAndHearEachOther(LoopbackCluster cluster) {
        assertThat(cluster).isSameAs(before);
        assertThat(cluster.size()).isEqualTo(2);
        assertThat(cluster.node(0).members()).hasSize(2);
        assertThat(cluster.node(1).members()).hasSize(2);
        assertThat(cluster.node(1).self().address().host()).isEqualTo("127.0.0.1");
        StepVerifier.create(cluster.node(1)
                        .topic("prices", Codecs.utf8())
                        .messages()
                        .map(Message::value)
                        .next())
                .then(() -> cluster.node(0)
                        .topic("prices", Codecs.utf8())
                        .publish("42")
                        .block(SOON))
                .expectNext("42")
                .expectComplete()
                .verify(SOON);
    }

    @Test
    void anotherMemberJoinsAndOneThatStopsIsNotWaitedFor(LoopbackCluster cluster) {
        cluster.grow(3);
        assertThat(cluster.node(0).members()).hasSize(3);

        cluster.node(1).stop().block(SOON);
        cluster.awaitMembership(SOON);

        assertThat(cluster.node(0).members())
                .containsExactlyInAnyOrder(
                        cluster.node(0).self(), cluster.node(2).self());
    }

    @Test
    @GrapevineCluster(members = 5)
    void inVirtualTimeAMethodMayAskForAnother(SimulatedCluster cluster) {
        assertThat(cluster.size()).isEqualTo(5);
        assertThat(before.size()).isEqualTo(5);
        assertThat(cluster.node(4).members()).hasSize(5);
        String written = cluster.await(
                cluster.node(0).map("flags", Codecs.utf8()).put("beta", "on").thenReturn("done"), SOON);
        assertThat(written).isEqualTo("done");
        assertThat(cluster.runUntil(
                        () -> "on"
                                .equals(cluster.node(4)
                                        .map("flags", Codecs.utf8())
                                        .get("beta")),
                        SOON))
                .isTrue();
    }

    @Test
    void aClusterWithoutMembersIsNone() {
        assertThatIllegalArgumentException().isThrownBy(() -> LoopbackCluster.start(0));
    }

    @Nested
    class OfAClassInside {

        private final Grapevine shared;

        OfAClassInside(LoopbackCluster cluster) {
            shared = cluster.node(0);
        }

        @Test
        void theAnnotationAroundHolds(LoopbackCluster cluster) {
            assertThat(cluster.size()).isEqualTo(2);
            assertThat(cluster.node(0)).isSameAs(shared);
        }
    }
}
