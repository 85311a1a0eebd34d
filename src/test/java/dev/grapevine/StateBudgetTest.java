package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.codec.Codecs;
import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.simulation.SimulatedCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("ci")
@Tag("real-time")
class StateBudgetTest {

    private static final long BUDGET = 1 << 20;
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String VALUE = "x".repeat(1000);
    private static final MapOptions<String> EXPIRING =
            MapOptions.<String>defaults().withTimeToLive(Duration.ofMinutes(1));

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(2)
            .stateBudget(BUDGET)
            .observers(member -> {
                MicrometerObserver observer = new MicrometerObserver();
                observer.bindTo(member == 0 ? registry : new SimpleMeterRegistry());
                return observer;
            })
            .start();
    private final Grapevine node = cluster.node(0);
    private final ReplicatedMap<String, String> carts = node.map("carts", Codecs.utf8());

    @BeforeEach
    void awaitReadiness() {
        cluster.awaitMembership(SOON);
        await(node.ready().then(cluster.node(1).ready()));
    }

    @Test
    void everyKindOfWriteThatGrowsTheStateIsRefused() {
        fill(carts);
        Map<String, String> before = carts.snapshot();

        assertRefused(carts.put("new", "v"));
        assertRefused(carts.put("k0", VALUE + VALUE));
        assertRefused(carts.putAll(Map.of("new", "v")));
        assertRefused(carts.update("new", absent -> "v"));
        assertRefused(carts.put("new", "v", Replicas.all(), SOON));
        assertRefused(node.set("set", Codecs.utf8()).add("new"));
        assertRefused(node.flag("flag").enable());
        assertRefused(node.counter("counter").add(1));
        assertRefused(node.counters("counters", Codecs.utf8(), SOON).add("new", 1));
        assertRefused(node.register("register", Codecs.utf8()).set("v"));
        assertRefused(node.presence("presence", Codecs.utf8(), Codecs.utf8()).track("new", "v"));
        assertThat(failure(node.queue("mails", Codecs.utf8()).enqueue("job")))
                .isInstanceOf(BacklogFullException.class)
                .hasMessageContaining("grapevine.state.budget");

        assertThat(carts.snapshot()).isEqualTo(before);
        assertThat(node.storeStats()).extracting(StoreStats::name).containsExactly("carts");
    }

    @Test
    void writesThatDoNotGrowTheStateAreApplied() {
        await(node.counter("visits").add(1));
        fill(carts);

        await(node.counter("visits").add(1));
        await(carts.put("k0", "y".repeat(1000)));
        await(node.counter("visits").reset());
        await(carts.update("k1", value -> "shorter"));
        await(carts.remove("k2", Replicas.all(), SOON));

        assertThat(node.counter("visits").value()).isZero();
        assertThat(carts.snapshot())
                .containsEntry("k0", "y".repeat(1000))
                .containsEntry("k1", "shorter")
                .doesNotContainKey("k2");
    }

    @Test
    void aRemovalMakesRoomForAnEntryOfItsSize() {
        fill(carts);

        await(carts.remove("k0"));
        await(carts.put("n0", VALUE));

        assertRefused(carts.put("n1", VALUE));
    }

    @Test
    void writesInFlightCannotExceedTheBudget() {
        ReplicatedMap<String, String> limited = node.map(
                "carts",
                Codecs.utf8(),
                Codecs.utf8(),
                MapOptions.<String>defaults().withMaxEntries(100_000));

        await(Flux.range(0, 3000)
                .flatMap(
                        i -> (i % 2 == 0 ? carts : limited)
                                .put("k" + i, VALUE)
                                .onErrorComplete(StateFullException.class),
                        3000)
                .then());

        assertThat(reportedBytes()).isBetween(BUDGET - 2000.0, (double) BUDGET);
    }

    @Test
    void theWritesOfOtherMembersAreAppliedBeyondTheBudget() {
        ReplicatedMap<String, String> orders = cluster.node(1).map("orders", Codecs.utf8());
        cluster.partition(Set.of(0), Set.of(1));
        fill(carts);
        fill(orders);

        cluster.heal();

        assertThat(cluster.runUntil(() -> node.map("orders", Codecs.utf8()).size() == orders.size(), SOON))
                .isTrue();
        assertThat(reportedBytes()).isGreaterThan(1.5 * BUDGET);
        await(carts.put("k0", VALUE));
        assertRefused(carts.put("new", "v"));
    }

    @Test
    void enqueuedJobsCountAndStillRunWhenTheStateIsFull() {
        WorkQueue<String> mails = node.queue("mails", Codecs.utf8());
        await(Flux.range(0, 300).concatMap(i -> mails.enqueue(VALUE)).then());
        fill(carts);
        assertThat(node.storeStats().get(0).bytes()).isLessThan(BUDGET / 2);

        await(mails.work(job -> Mono.empty()));

        assertThat(cluster.runUntil(() -> node.queueStats().isEmpty(), SOON)).isTrue();
        await(carts.put("new", VALUE));
    }

    @Test
    void expiredEntriesCountUntilTheyAreRemoved() {
        ReplicatedMap<String, String> sessions = node.map("sessions", Codecs.utf8(), Codecs.utf8(), EXPIRING);
        fill(sessions);
        assertRefused(sessions.touch("k0")); // a renewal is stored beside the original

        cluster.advance(Duration.ofSeconds(65));
        assertThat(sessions.size()).isZero();
        assertRefused(carts.put("new", VALUE));

        assertThat(cluster.runUntil(() -> node.storeStats().isEmpty(), Duration.ofHours(2)))
                .isTrue();
        await(carts.put("new", VALUE));
    }

    @Test
    void theLogAndTheMetersWarnBeforeTheFirstRefusal() {
        List<String> lines = LogLines.of(StateBudget.class.getName(), () -> {
            await(node.map("a\nb", Codecs.utf8()).putAll(Flux.range(0, 650).map(i -> Map.entry("k" + i, VALUE))));
            cluster.advance(Duration.ofSeconds(10));
        });

        assertThat(lines).hasSize(2).allSatisfy(line -> assertThat(line)
                .contains("nearing its budget", "Largest: ['a")
                .doesNotContain("\n"));
        assertThat(reportedBytes()).isBetween(0.8 * BUDGET, 0.9 * BUDGET);
        assertThat(registry.get("grapevine.state.budget.bytes").gauge().value()).isEqualTo(BUDGET);
    }

    @Test
    void aJoinerWarnsWhileItIsStillReceivingTheState() {
        fill(carts);
        cluster.advance(Duration.ofSeconds(2));
        cluster.crash(1);

        List<String> lines = LogLines.of(StateBudget.class.getName(), () -> {
            cluster.restart(1);
            await(cluster.node(1).ready());
            cluster.advance(Duration.ofSeconds(2));
        });

        assertThat(lines).singleElement().asString().contains("nearing its budget", "raise the heap", "Largest: []");
    }

    @Test
    void aBudgetBelowTheMinimumIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Grapevine.builder("test").stateBudget(1000))
                .withMessageContaining("at least 1048576");
    }

    /** Fills the state until not even a tiny entry fits. */
    private void fill(ReplicatedMap<String, String> map) {
        assertRefused(
                Flux.range(0, 10_000).concatMap(i -> map.put("k" + i, VALUE)).then());
        assertRefused(Flux.range(0, 100).concatMap(i -> map.put("t" + i, "v")).then());
    }

    private double reportedBytes() {
        cluster.advance(Duration.ofSeconds(2));
        return registry.get("grapevine.state.bytes").gauge().value();
    }

    private void assertRefused(Mono<?> write) {
        assertThat(failure(write)).isInstanceOf(StateFullException.class).hasMessageContaining("of its 1048576 bytes");
    }

    private Throwable failure(Mono<?> write) {
        return cluster.await(write.then(Mono.<Throwable>empty()).onErrorResume(Mono::just), SOON);
    }

    private void await(Mono<?> call) {
        cluster.await(call, SOON);
    }
}
