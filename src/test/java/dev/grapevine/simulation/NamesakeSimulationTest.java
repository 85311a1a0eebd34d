package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.RejectReason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Deployments with one cluster name share a pool of addresses. */
@Tag("ci")
class NamesakeSimulationTest {

    private static final String TEST = "NamesakeSimulationTest";

    @ParameterizedTest
    @CsvSource({"0, 256", "30000, 256", "0, 2", "30000, 2"})
    @Tag("full")
    void theAddressOfACrashedMemberDoesNotLeadToAnotherDeployment(long vacantMillis, int maxPeers) {
        Seeds.run(TEST, 10, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 6);
            Deployment production = new Deployment(site, "production", builder -> builder.seeds("node-0")
                    .settings(all -> all.withOverlay(overlay -> overlay.withMaxPeers(maxPeers))));
            Deployment staging = new Deployment(site, "staging", builder -> builder.seeds("node-5"));
            production.start(0, 1, 2, 3, 4);
            staging.start(5);
            production.crash(4);
            site.advance(vacantMillis);
            staging.start(4);
            site.advance(60_000);
            production.assertIntact();
            staging.assertIntact();
        });
    }

    @Test
    void aNamesakeThatHasNotFoundItsSeedsIsRefusedAndCounted() {
        SimulatedSite site = new SimulatedSite(1, 3);
        Deployment production = new Deployment(site, "production", builder -> builder.seeds("node-0"));
        Deployment staging = new Deployment(site, "staging", builder -> builder.seeds("node-2"));
        production.start(0, 1);
        production.crash(1);
        staging.start(1);
        site.advance(30_000);
        production.assertIntact();
        staging.assertIntact();
        assertThat(production.refusals).isPositive().isEqualTo(staging.refusals);
    }

    @Test
    void aNamesakeWithTheSameMemberIdSupersedesNobody() {
        SimulatedSite site = new SimulatedSite(1, 2);
        MemberId id = new MemberId(1, 2);
        Grapevine production = site.start(0, builder -> builder.memberId(id));
        site.start(1, "node-0");
        site.advance(2_000);
        site.crash(1);
        Grapevine staging = site.start(1, builder -> builder.memberId(id));
        site.advance(60_000);
        assertThat(production.currentState()).isEqualTo(JoinState.ISOLATED);
        assertThat(staging.currentState()).isEqualTo(JoinState.ALONE);
    }

    @Test
    void rolloutsThatTakeEachOthersAddressesStayApartDespiteOutdatedDns() {
        Seeds.run(TEST, 20, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 7);
            SplittableRandom random = new SplittableRandom(seed);
            List<Deployment> both = List.of(named(site, "production"), named(site, "staging"));
            both.get(0).start(0, 1, 2);
            both.get(1).start(3, 4, 5);
            int free = 6;
            for (int step = 0; step < 12; step++) {
                Deployment next = both.get(random.nextInt(2));
                int old = List.copyOf(next.nodes.keySet()).get(random.nextInt(3));
                next.start(free);
                next.crash(old);
                free = old;
                site.advance(random.nextLong(15_000));
                next.register();
            }
            site.advance(60_000);
            both.forEach(Deployment::assertIntact);
        });
    }

    @Test
    void aStartingNodeSkipsAReusedAddressThatDnsStillLists() {
        Seeds.run(TEST, 10, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 6);
            Deployment production = named(site, "production");
            Deployment staging = named(site, "staging");
            production.start(0, 1, 2);
            staging.start(3);
            site.advance(45_000);
            production.crash(2);
            staging.start(2);
            site.list("production", 0, 1, 2, 4);
            production.launch(4);
            site.advance(30_000);
            production.register();
            site.advance(240_000);
            production.assertIntact();
            staging.assertIntact();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAnAddressThatLookupsKeepListingMergesTwoClusters(boolean lookupsFail) {
        SimulatedSite site = new SimulatedSite(1, 4);
        boolean[] down = {false};
        Deployment one = new Deployment(
                site,
                "one",
                builder -> builder.seedProvider(() -> down[0]
                        ? Mono.error(new IOException("registry down"))
                        : Mono.just(List.of("node-0", "node-2"))));
        Deployment other = new Deployment(site, "other", builder -> builder.seeds("node-3"));
        one.start(0, 1);
        other.start(3, 2);
        down[0] = lookupsFail;
        site.advance(150_000);
        one.assertIntact();
        site.advance(90_000);
        assertThat(one.nodes.get(0).members()).hasSize(lookupsFail ? 2 : 4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPartitionHealsAfterRollingRestartsOnBothSides(boolean reuseAddresses) {
        Seeds.run(TEST, 10, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 8);
            Deployment production = named(site, "production");
            production.start(0, 1, 4, 5);
            site.partition(4);
            for (int host : new int[] {0, 4, 1, 5}) {
                production.crash(host);
                production.start(reuseAddresses ? host : host + 2);
            }
            site.advance(60_000);
            assertThat(production.nodes.values())
                    .allMatch(node -> node.members().size() == 2);
            site.heal();
            site.advance(30_000);
            production.assertIntact();
        });
    }

    @Test
    void aPartitionHealsThroughLostAddressesAfterTheOtherSideWasReplaced() {
        Seeds.run(TEST, 10, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 5);
            site.start(0);
            List<Grapevine> nodes = new ArrayList<>(List.of(site.start(1, "node-0")));
            IntStream.range(2, 5).forEach(host -> site.start(host, "node-0"));
            site.advance(5_000);
            site.crash(0);
            site.partition(3);
            site.advance(60_000);
            for (int[] pair : new int[][] {{2, 1}, {3, 4}, {4, 3}}) {
                site.crash(pair[0]);
                nodes.add(site.start(pair[0], "node-" + pair[1]));
                site.advance(10_000);
            }
            site.heal();
            assertThat(site.within(60_000, () -> nodes.stream()
                            .allMatch(node -> node.members().size() == 4)))
                    .isTrue();
        });
    }

    @Test
    void groupsThatStartedApartWithTheSameSeedsMerge() {
        Seeds.run(TEST, 10, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 4);
            Deployment production = named(site, "production");
            site.partition(2);
            site.list("production", 0, 1, 2, 3);
            IntStream.range(0, 4).forEach(production::launch);
            production.nodes.values().forEach(node -> assertThat(site.isReadyWithin(121_000, node))
                    .isTrue());
            site.advance(60_000);
            site.heal();
            site.advance(15_000);
            production.assertIntact();
        });
    }

    @Test
    void membersFindARestartedFounderByItsName() {
        SimulatedSite site = new SimulatedSite(1, 4);
        site.list("founder", 0);
        site.start(0);
        site.start(1, "founder");
        site.start(2, "founder");
        site.advance(5_000);
        site.crash(0);
        Grapevine founder = site.start(0);
        assertThat(site.within(5_000, () -> founder.members().size() == 3)).isTrue();
    }

    @Test
    void scalingUpFromOneInstanceReportsNoForeignCluster() {
        Seeds.run(TEST, 10, seed -> {
            SimulatedSite site = new SimulatedSite(seed, 5);
            Deployment production = named(site, "production");
            production.start(0);
            production.start(1, 2, 3, 4);
            production.assertIntact();
            assertThat(production.refusals).isZero();
        });
    }

    private static Deployment named(SimulatedSite site, String name) {
        return new Deployment(site, name, builder -> builder.seeds(name));
    }

    /** The running nodes of one deployment. Each of them writes the deployment's name as a key. */
    private static final class Deployment implements GrapevineObserver {

        final TreeMap<Integer, Grapevine> nodes = new TreeMap<>();
        int refusals;
        private final SimulatedSite site;
        private final String name;
        private final UnaryOperator<GrapevineBuilder> setup;

        Deployment(SimulatedSite site, String name, UnaryOperator<GrapevineBuilder> setup) {
            this.site = site;
            this.name = name;
            this.setup = setup;
        }

        /** Lists the hosts in DNS, starts a node on each, and waits until they are ready. */
        void start(int... hosts) {
            site.list(name, IntStream.concat(running(), IntStream.of(hosts)).toArray());
            IntStream.of(hosts).forEach(this::launch);
            nodes.values().forEach(node -> assertThat(site.isReadyWithin(40_000, node))
                    .isTrue());
            site.advance(2_000);
        }

        void launch(int host) {
            Grapevine node = site.start(host, builder -> setup.apply(builder.observer(this)));
            node.map("config", Codecs.utf8()).put(name, "").subscribe();
            nodes.put(host, node);
        }

        void crash(int host) {
            nodes.remove(host);
            site.crash(host);
        }

        void register() {
            site.list(name, running().toArray());
        }

        private IntStream running() {
            return nodes.keySet().stream().mapToInt(Integer::intValue);
        }

        void assertIntact() {
            for (Grapevine node : nodes.values()) {
                assertThat(node.members())
                        .containsExactlyInAnyOrderElementsOf(
                                nodes.values().stream().map(Grapevine::self).toList());
                assertThat(node.map("config", Codecs.utf8()).get(name)).isEmpty();
                assertThat(node.map("config", Codecs.utf8()).size()).isEqualTo(1);
                assertThat(node.initialSync().isReady()).isTrue();
            }
        }

        @Override
        public void rejected(RejectReason reason, String detail) {
            refusals += reason == RejectReason.FOREIGN_CLUSTER ? 1 : 0;
        }
    }
}
