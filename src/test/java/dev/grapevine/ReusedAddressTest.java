package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.RSocketTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** An address that a member had is given to a member of another cluster, as a container platform does it. */
@Tag("ci")
@Tag("real-time")
class ReusedAddressTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final List<Grapevine> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        Flux.fromIterable(nodes).flatMap(Grapevine::stop).blockLast(PATIENCE);
    }

    private Grapevine start(String cluster, String bind, List<RejectReason> counted, String... seeds) {
        Grapevine node = Grapevine.builder(cluster)
                .bind(bind)
                .seeds(seeds)
                .settings(ReusedAddressTest::retryingEveryFewMilliseconds)
                .observer(new GrapevineObserver() {
                    @Override
                    public void rejected(RejectReason reason, String detail) {
                        counted.add(reason);
                    }
                })
                .build();
        nodes.add(node);
        node.start().block(PATIENCE);
        return node;
    }

    private static NodeSettings retryingEveryFewMilliseconds(NodeSettings settings) {
        return settings.withOverlay(
                overlay -> overlay.withRetryMin(Duration.ofMillis(5)).withRetryMax(Duration.ofMillis(20)));
    }

    private static List<RejectReason> counters() {
        return Collections.synchronizedList(new ArrayList<>());
    }

    @Test
    void anotherDeploymentWithTheSameClusterNameIsRefusedAndTheLogSaysWhy() {
        List<RejectReason> counted = counters();
        Grapevine production = start("orders", "127.0.0.1:0", counted);
        Grapevine staging = start("orders", "127.0.0.1:0", counters());
        staging.map("config", Codecs.utf8()).put("payments", "sandbox").block(PATIENCE);
        RSocketTransport transport = RSocketTransport.create(LinkLimits.defaults(), "former");
        Grapevine former = Grapevine.builder("orders")
                .bind("127.0.0.1:0")
                .seeds(production.self().address().toString())
                .transport(transport)
                .build();
        former.start().block(PATIENCE);
        String reused = former.self().address().toString();
        List<String> lines;
        try (var log = new SecureNodes.Log("dev.grapevine.runtime.node.NodeLog", Level.WARN)) {
            production.views().filter(members -> members.size() == 2).blockFirst(PATIENCE);
            transport.dispose().block(PATIENCE); // a crash: a member that leaves is not dialled again
            production.views().filter(members -> members.size() == 1).blockFirst(PATIENCE);
            start("orders", reused, counters(), staging.self().address().toString())
                    .ready()
                    .block(PATIENCE);
            Flux.interval(Duration.ofMillis(10))
                    .takeUntil(tick -> counted.contains(RejectReason.FOREIGN_CLUSTER))
                    .blockLast(PATIENCE);
            lines = log.lines();
        }
        assertThat(lines)
                .filteredOn(line -> line.contains("belongs to another deployment"))
                .anyMatch(line -> line.contains("No link to " + reused))
                .anyMatch(line -> line.contains("refused a connection from"));
        assertThat(production.members()).containsExactly(production.self());
        assertThat(production.map("config", Codecs.utf8()).size()).isZero();
        assertThat(staging.members()).hasSize(2);
    }

    @Test
    void twoClustersThatMeetAtItRefuseEachOtherCountItOnBothSidesAndNeverMix() {
        List<RejectReason> counted = counters();
        List<RejectReason> countedElsewhere = counters();
        Grapevine former = start("here", "127.0.0.1:0", counters());
        String reused = former.self().address().toString();
        Grapevine here = start("here", "127.0.0.1:0", counted, reused);
        Flux.interval(Duration.ofMillis(10))
                .takeUntil(tick -> here.members().size() == 2)
                .blockLast(PATIENCE);
        former.stop().block(PATIENCE);
        Flux.interval(Duration.ofMillis(10))
                .takeUntil(tick -> here.members().size() == 1)
                .blockLast(PATIENCE);
        // It inherits the address and also finds the other cluster's members among its seeds.
        Grapevine elsewhere = start(
                "elsewhere", reused, countedElsewhere, here.self().address().toString());
        // Its port opens before it is bound, and refuses every dial until then.
        countedElsewhere.removeIf(RejectReason.NOT_READY::equals);
        Flux.interval(Duration.ofMillis(10))
                .takeUntil(tick -> counted.contains(RejectReason.FOREIGN_CLUSTER)
                        && countedElsewhere.contains(RejectReason.FOREIGN_CLUSTER))
                .blockLast(PATIENCE);
        assertThat(countedElsewhere).containsOnly(RejectReason.FOREIGN_CLUSTER);
        // It may have dialled while the other one was about to start.
        assertThat(counted)
                .filteredOn(reason -> reason != RejectReason.NOT_READY)
                .containsOnly(RejectReason.FOREIGN_CLUSTER);
        assertThat(here.members())
                .extracting(Member::origin)
                .containsExactly(here.self().origin());
        assertThat(elsewhere.members())
                .extracting(Member::origin)
                .containsExactly(elsewhere.self().origin());
        assertThat(here.currentState()).isEqualTo(JoinState.ISOLATED);
        // What its dial came to may be known a moment later than what it was counted as.
        assertThat(elsewhere
                        .joinState()
                        .filter(state -> state != JoinState.JOINING)
                        .blockFirst(PATIENCE))
                .isEqualTo(JoinState.SEEKING);
    }
}
