package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.KIB;
import static dev.grapevine.simulation.FlowScenario.MIB;
import static dev.grapevine.simulation.FlowScenario.burst;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.LogLines;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Schedule;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.OutcomeUnknownException;
import dev.grapevine.request.RequestService;
import dev.grapevine.simulation.FlowScenario.Reader;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Features that need other members dial them, and release the links afterwards. */
@NullMarked
@Tag("ci")
class PartialViewFeaturesTest {

    private static final int MEMBERS = 24;
    private static final int NEIGHBOURS = 4;
    private static final Duration LIMIT = ofSeconds(5);
    private static final SubscriberOptions PACED = SubscriberOptions.defaults().withBackpressure(ofMinutes(1));

    private FlowScenario flow;
    private SimulatedCluster cluster;

    @Test
    @Tag("full")
    void aConfirmedWriteDialsAboutAsManyMembersAsItNeedsAndReleasesThem() {
        start(builder -> builder.expectedMembers(MEMBERS));

        for (Replicas rule : List.of(Replicas.to(9), Replicas.majority(), Replicas.all())) {
            int needed = rule.of(MEMBERS, MEMBERS);
            assertThat(flow.time(map(0).put("k", rule.toString(), rule, LIMIT))).isLessThan(ofMillis(100));

            assertThat(all().filter(member -> rule.toString().equals(map(member).get("k"))))
                    .hasSizeGreaterThanOrEqualTo(needed);
            flow.pass(1);
            assertThat(links(0)).isBetween(needed - 1, needed + 1);
        }
        flow.pass(15);
        assertThat(links(0)).isLessThanOrEqualTo(2 * NEIGHBOURS);
    }

    @Test
    @Tag("full")
    void aMajorityWriteDialsFurtherMembersWhileSomeArePaused() {
        start(builder -> builder.expectedMembers(MEMBERS));
        flow.time(map(0).put("k", "before", Replicas.majority(), LIMIT));
        flow.pass(1);
        all().filter(member -> isLinked(0, member)).limit(6).forEach(member -> cluster.stall(member, LIMIT));

        assertThat(flow.time(map(0).put("k", "after", Replicas.majority(), LIMIT)))
                .isLessThan(ofSeconds(1));
    }

    @Test
    @Tag("full")
    void callsJobsAndCreditReachAMemberThatCannotBeDialledThroughARelay() {
        start(builder -> builder);
        List<Integer> cut = distantFrom(0).limit(4).boxed().toList();
        Partition firewall = cluster.partition(Set.of(0), Set.copyOf(cut));
        Reader reader = flow.read(flow.topic(cut.get(0)).with(PACED), 1_000);
        Sinks.Empty<Void> done = Sinks.empty();
        flow.time(queue(cut.get(1)).work(job -> Mono.fromRunnable(done::tryEmitEmpty)));
        flow.pass(2);

        assertThat(flow.time(flow.topic(0).publishAll(burst(2_000, KIB)))).isLessThan(ofSeconds(8));
        reader.assertReceives(2_000);
        assertThat(flow.time(queue(0).enqueue("job").then(done.asMono()))).isLessThan(LIMIT);
        flow.time(map(0).put("k", "v", Replicas.all(), LIMIT));

        firewall.heal();
        flow.pass(40);
        assertThat(cluster.node(0).links())
                .hasSizeLessThanOrEqualTo(2 * NEIGHBOURS)
                .allMatch(link -> link.state() == LinkState.HEALTHY);
        flow.time(flow.topic(0).publishAll(burst(100, KIB)));
        reader.assertReceives(2_100);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, MEMBERS})
    @Tag("full")
    void aFrequentTaskThatFailsSkipsNoRunAndMovesToAnotherMember(int members) {
        start(builder -> builder);
        List<Integer> runners = new ArrayList<>();
        all().limit(members).forEach(member -> cluster.node(member)
                .leases(Replicas.all())
                .schedule("task", Schedule.fixedRate(ofMillis(500)), (lease, planned) -> {
                    runners.add(member);
                    return member == runners.get(0) ? Mono.error(new IllegalStateException("broken")) : Mono.empty();
                })
                .subscribe());
        cluster.runUntil(() -> !runners.isEmpty(), ofMinutes(1));

        flow.pass(10);

        assertThat(runners).hasSizeBetween(20, 21);
        assertThat(runners.get(19).equals(runners.get(0))).isEqualTo(members == 1);
    }

    @Test
    @Tag("full")
    void killedVotersAreRetired() {
        start(builder -> builder.expectedMembers(3));
        IntStream.range(14, MEMBERS).forEach(cluster::crash);
        flow.pass(60);
        IntStream.range(10, 14).forEach(cluster::crash);

        assertThat(flow.time(map(0).put("k", "v", Replicas.majority(), LIMIT))).isLessThan(LIMIT);
    }

    @Test
    void aWriteThatReadsItsWritesIsVisibleOnAllMembers() {
        start(builder -> builder);

        flow.time(map(0).withReadYourWrites().put("k", "v"));

        assertThat(all()).allMatch(member -> map(member).containsKey("k"));
    }

    @Test
    @Tag("full")
    void callsThatNeedTooManyLinksNameMaxConnections() {
        start(builder -> builder.links(LinkLimits.defaults().withMaxConnections(20)));

        for (Mono<?> call : List.of(
                map(0).put("k", "v", Replicas.all(), LIMIT),
                map(0).caughtUp(Replicas.to(22), LIMIT),
                cluster.node(0).leases(Replicas.all()).tryRun("lock", lease -> Mono.empty()))) {
            assertThatThrownBy(() -> flow.time(call)).hasMessageContaining("grapevine.links.max-connections");
            flow.pass(1);
            assertThat(links(0)).isLessThanOrEqualTo(2 * NEIGHBOURS);
        }
        assertThat(map(MEMBERS - 1).get("k")).isEqualTo("v");
    }

    @Test
    @Tag("full")
    void fewMembersContendAlthoughAllLeadAndHaveTheSameSchedule() {
        start(builder -> builder.expectedMembers(MEMBERS));
        LeaderWorkload workload = new LeaderWorkload(cluster, Replicas.majority());

        workload.pass(ofSeconds(60));
        workload.crashLeader();
        workload.pass(ofSeconds(30));

        assertThat(workload.terms).isEqualTo(2);
        assertThat(workload.withoutLeader).isLessThan(ofSeconds(13));
        assertThat(workload.runs).hasSizeBetween(8, 9);
        assertThat(workload.contenders).hasSizeBetween(2, 5);
    }

    @Test
    @Tag("full")
    void keyedJobsOfDifferentSendersRunInOrderWithoutWaitingForATimeout() {
        start(builder -> builder);
        List<String> done = new ArrayList<>();
        flow.time(queue(20).work(job -> Mono.fromRunnable(() -> done.add(job.value()))));

        flow.time(Flux.range(0, 4)
                .concatMap(member -> queue(member).enqueue("" + member).then(flow.work(20_000)))
                .then());
        flow.pass(1);

        assertThat(done).containsExactly("0", "1", "2", "3");
    }

    @Test
    @Tag("full")
    void theFirstCallOfAMemberFindsAllResponders() {
        start(builder -> builder);
        all().skip(1).forEach(member -> flow.time(service(member).serve(request -> Mono.just("pong"))));
        flow.pass(5);

        service(0).serve(request -> Mono.just("pong")).subscribe();

        assertThat(cluster.await(service(0).requestAll("ping").count(), LIMIT)).isEqualTo(MEMBERS);
    }

    @Test
    @Tag("full")
    void aRequestToAllDialsMoreMembersThanFitOneRoundWithoutAPause() {
        start(builder -> builder.members(48).encoding(false));
        IntStream.range(0, 48)
                .forEach(member ->
                        service(member).serve(request -> Mono.just("pong")).subscribe());
        flow.pass(5);

        assertThat(cluster.await(service(0).requestAll("ping").count(), ofMillis(100)))
                .isEqualTo(48);
    }

    @Test
    @Tag("full")
    void aResponderCanBeCalledFromAnyMemberOnceItHasRegistered() {
        start(builder -> builder);

        for (int round = 0; round < 10; round++) {
            String name = "service-" + round;
            flow.time(service(round, name).serve(request -> Mono.just("pong")));

            Flux<String> replies = Flux.range(0, MEMBERS)
                    .flatMap(member -> service(member, name).request("ping"));
            assertThat(cluster.await(replies.count(), LIMIT)).isEqualTo(MEMBERS);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, MEMBERS - 1})
    @Tag("full")
    void subscribersWithBackpressureLimitADistantPublisherFromItsFirstMessage(int subscribers) {
        start(builder -> builder);
        List<Reader> readers = distantFrom(0)
                .limit(subscribers)
                .mapToObj(member -> flow.read(flow.topic(member).with(PACED), 5_000))
                .toList();
        flow.pass(2);

        flow.time(flow.topic(0).publishAll(burst(2_000, KIB)));

        readers.forEach(reader -> reader.assertReceives(2_000));
    }

    @Test
    @Tag("full")
    void aSubscriberThatIsPausedUntilItsRemovalKeepsLimitingItsPublisher() {
        start(builder -> builder);
        int subscriber = distantFrom(0).findFirst().orElseThrow();
        Reader reader = flow.read(flow.topic(subscriber).with(PACED), 5_000);
        flow.pass(2);
        flow.topic(0).publishAll(burst(3_000, KIB)).subscribe();
        flow.pass(1);

        cluster.stall(subscriber, ofSeconds(30));

        reader.assertReceives(3_000);
    }

    @Test
    @Tag("full")
    void aSubscriberThatIsPausedWithoutALinkLimitsALaterBurst() {
        start(builder -> builder);
        int subscriber = distantFrom(0).findFirst().orElseThrow();
        Reader reader = flow.read(flow.topic(subscriber).with(PACED), 5_000);
        flow.pass(2);
        cluster.stall(subscriber, ofSeconds(30));
        flow.pass(20);

        assertThat(flow.time(flow.topic(0).publishAll(burst(3_000, KIB)))).isGreaterThan(ofSeconds(10));
        reader.assertReceives(3_000);
    }

    @Test
    @Tag("full")
    void aKilledMemberWithoutALinkCausesNoGapOnOtherTopicsAndLimitsNoBurst() {
        start(builder -> builder);
        int killed = distantFrom(0).findFirst().orElseThrow();
        flow.stuck(flow.topic(killed).with(PACED));
        Set<Integer> warned = receiversOfGapsFrom(killed);
        flow.pass(2);
        cluster.crash(killed);
        flow.pass(15);

        assertThat(warned).isEmpty();
        assertThat(flow.time(flow.topic(0).publishAll(burst(200, KIB)))).isLessThan(ofMillis(100));
    }

    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "12, false", "12, true"})
    @Tag("full")
    void aTopicThatAPublisherStartsBehindAPartitionHasAGap(int cutOff, boolean isGraceful) {
        start(builder -> builder);
        Set<Integer> warned = receiversOfGapsFrom(0);
        Set<Integer> others = Set.copyOf(all().skip(cutOff).boxed().toList());
        cluster.partition(Set.copyOf(all().limit(cutOff).boxed().toList()), others);
        flow.time(cluster.node(0).topic("new", Codecs.utf8()).publish("lost"));
        all().limit(cutOff).forEach(isGraceful ? cluster::stop : cluster::crash);
        flow.pass(40);

        assertThat(warned).containsAll(others);
    }

    private Set<Integer> receiversOfGapsFrom(int member) {
        Origin publisher = cluster.origin(member);
        Set<Integer> receivers = new TreeSet<>();
        all().forEach(receiver -> cluster.node(receiver)
                .topic("new", Codecs.utf8())
                .deliveries()
                .filter(delivery ->
                        delivery instanceof Gap<String> gap && gap.publisher().equals(publisher))
                .subscribe(gap -> receivers.add(receiver)));
        return receivers;
    }

    @Test
    void aCallTakesARelayWhileItsLinkIsStalled() {
        start(builder -> builder);
        int responder = distantFrom(0).findFirst().orElseThrow();
        flow.time(service(responder).serve(request -> Mono.just("pong")));
        flow.time(service(0).request("ping"));
        cluster.partition(Set.of(0), Set.of(responder));

        assertThat(flow.time(service(0).request("ping"))).isLessThan(ofSeconds(3));
    }

    @Test
    @Tag("full")
    void requestsAndKeyedJobsThatNeedTooManyLinksNameMaxConnections() {
        start(builder -> builder.links(LinkLimits.defaults().withMaxConnections(18)));
        AtomicInteger served = new AtomicInteger();
        all().forEach(member -> flow.time(service(member).serve(request -> {
            served.incrementAndGet();
            return Mono.never();
        })));
        flow.pass(5);

        Flux<String> errors = Flux.fromStream(all().boxed()).flatMap(member -> service(0)
                .with(CallOptions.defaults()
                        .withMember(cluster.node(member).self())
                        .withTimeout(LIMIT))
                .request("ping")
                .onErrorComplete(OutcomeUnknownException.class)
                .onErrorResume(error -> Mono.just(error.toString())));

        assertThat(cluster.await(errors.collectList(), ofMinutes(1)))
                .hasSize(MEMBERS - served.get())
                .allMatch(error -> error.contains("grapevine.links.max-connections"));
        // Members that dial the caller as a new neighbour use the reserved connections.
        assertThat(served.get() - 1).isBetween(cluster.node(0).maxLinks(), 18);
        assertThatThrownBy(() -> flow.time(queue(0).enqueue("job")))
                .hasMessageContaining("grapevine.links.max-connections");
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 512})
    @Tag("full")
    void evictionsWaitForAllMembersOrWarnOnceOfMaxConnections(int maxConnections) {
        start(builder -> builder.links(LinkLimits.defaults().withMaxConnections(maxConnections)));
        List<String> evicted = new ArrayList<>();
        List<SharedCache<String>> caches = all().mapToObj(
                        member -> new SharedCaches(cluster.node(member), cluster.scheduler())
                                .registerTracked("prices", Codecs.utf8(), evicted::add, () -> {}))
                .toList();
        flow.pass(5);

        List<String> lines = LogLines.of(
                SharedCache.class.getName(), () -> List.of("tea", "rice").forEach(key -> {
                    caches.get(0).evict(key);
                    flow.time(caches.get(0).awaitPeers(ofMillis(250)));
                }));

        if (maxConnections > MEMBERS) {
            assertThat(evicted).hasSize(2 * MEMBERS);
            assertThat(lines).isEmpty();
        } else {
            assertThat(lines).singleElement().asString().contains("grapevine.links.max-connections");
        }
    }

    @Test
    void aKilledSubscriberReleasesItsPublisher() {
        start(builder -> builder);
        int subscriber = distantFrom(0).findFirst().orElseThrow();
        flow.stuck(flow.topic(subscriber).with(PACED));
        flow.pass(2);
        flow.work(2_000_000).subscribe(due -> cluster.crash(subscriber));

        assertThat(flow.time(flow.topic(0).publishAll(burst(1_000, KIB)))).isBetween(ofSeconds(2), LIMIT);
    }

    @Test
    void aCancelledSubscriberNoLongerLimitsAPublisherOrIsDialled() {
        start(builder -> builder);
        int subscriber = distantFrom(0).findFirst().orElseThrow();
        Reader reader = flow.stuck(flow.topic(subscriber).with(PACED));
        flow.pass(2);
        reader.dispose();
        flow.pass(2);

        assertThat(flow.time(flow.topic(0).publishAll(burst(200, KIB)))).isLessThan(ofMillis(100));
        flow.pass(1);
        assertThat(isLinked(0, subscriber)).isFalse();
    }

    @Test
    void backpressureThatNeedsTooManyLinksFallsBackToTheBudgetAndNamesMaxConnections() {
        start(builder -> builder.links(LinkLimits.defaults().withMaxConnections(20)));
        List<Reader> readers = all().skip(1)
                .mapToObj(member -> flow.read(flow.topic(member).with(PACED), 5_000))
                .toList();
        flow.pass(2);

        List<String> lines = LogLines.of("dev.grapevine.runtime.topic.TopicChannel", () -> {
            assertThat(flow.time(flow.topic(0).publishAll(burst(500, KIB)))).isLessThan(LIMIT);
            readers.forEach(reader -> reader.assertAccountsFor(500));
        });

        assertThat(lines).isNotEmpty().doesNotHaveDuplicates().allMatch(line -> line.contains("maxConnections"));
        assertThat(flow.peakBacklogBytes).isLessThanOrEqualTo(MIB);
    }

    /** Returns when only the links of the views remain. */
    private void start(UnaryOperator<SimulatedClusterBuilder> customizer) {
        flow = new FlowScenario(customizer.apply(SimulatedCluster.builder()
                .members(MEMBERS)
                .backlogBytes(MIB)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(8)
                        .withViews(views -> views.withViews(NEIGHBOURS, 12))))));
        cluster = flow.cluster;
        flow.pass(25);
    }

    private static IntStream all() {
        return IntStream.range(0, MEMBERS);
    }

    private IntStream distantFrom(int member) {
        return all().filter(other -> other != member && !isLinked(member, other));
    }

    private boolean isLinked(int member, int other) {
        return cluster.node(member).links().stream()
                .anyMatch(link -> link.peer().origin().equals(cluster.origin(other)));
    }

    private int links(int member) {
        return cluster.node(member).links().size();
    }

    private ReplicatedMap<String, String> map(int member) {
        return cluster.node(member).map("m", Codecs.utf8());
    }

    private WorkQueue<String> queue(int member) {
        return cluster.node(member)
                .queue("q", Codecs.utf8(), QueueOptions.<String>defaults().withKey(job -> "key"));
    }

    private RequestService<String, String> service(int member) {
        return service(member, "ping");
    }

    private RequestService<String, String> service(int member, String name) {
        return cluster.node(member).service(name, Codecs.utf8(), Codecs.utf8());
    }
}
