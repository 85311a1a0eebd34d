package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.replicated.InitialSync.Stage;
import dev.grapevine.spring.GrapevineHealthIndicator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import reactor.core.publisher.Mono;

/** Host 0 holds the data. New instances start while its name does not resolve, or while a firewall hides it. */
@NullMarked
@Tag("ci")
class SilentSeedsTest {

    private static final long READY_TIMEOUT = 120_000;
    private static final String NODE_LOG = "dev.grapevine.runtime.node.NodeLog";

    private final SimulatedSite site = new SimulatedSite(1, 4);

    @BeforeEach
    void startHolder() {
        site.start(0).map("m", Codecs.utf8()).put("k", "v").subscribe();
        site.list("orders", 0, 1, 2);
        site.advance(1_000);
    }

    @ParameterizedTest
    @CsvSource({"orders, 1", "orders, 5", "orders, 10", "orders, 40", "srv:orders, 3"})
    void aNodeThatExpectsOthersWaitsUntilItsLookupIsAnswered(String seed, int resolverSeconds) {
        site.resolverTimeout = Duration.ofSeconds(resolverSeconds);
        Grapevine node = site.start(1, builder -> builder.seeds(seed).expectedMembers(3));
        assertThat(site.isReadyWithin(3 * READY_TIMEOUT, node)).isFalse();
        assertThat(node.initialSync().silentSeeds()).singleElement().asString().startsWith("the lookup of " + seed);

        site.resolverTimeout = null;

        assertSyncs(node, 25_000 + resolverSeconds * 1_000L);
    }

    @Test
    void aCachedTimeoutNeverCountsAsAnUnknownName() {
        Seeds.run("SilentSeedsTest", 200, seed -> {
            SimulatedSite paused = new SimulatedSite(seed, 1);
            paused.resolverTimeout = Duration.ofMillis(new Random(seed).nextInt(1_000, 30_000));

            Grapevine node = paused.start(0, builder -> builder.seeds("orders").expectedMembers(3));

            assertThat(paused.isReadyWithin(2 * READY_TIMEOUT, node)).isFalse();
        });
    }

    @Test
    void anUnknownNameEndsTheWaitOnceTheNameServerSaysSo() {
        site.resolverTimeout = Duration.ofSeconds(10);
        Grapevine node = site.start(1, builder -> builder.seeds("unknown").expectedMembers(3));
        assertThat(site.isReadyWithin(30_000, node)).isFalse();

        site.resolverTimeout = null;

        assertThat(site.isReadyWithin(35_000, node)).isTrue();
        assertThat(node.initialSync().stage()).isEqualTo(Stage.COMPLETE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "srv:orders", "provider"})
    void aNodeThatExpectsOthersWaitsUntilTheFirewallOpens(String seed) {
        site.partition(1);
        Grapevine node = site.start(1, builder -> seek(builder, seed).expectedMembers(3));
        assertThat(site.isReadyWithin(3 * READY_TIMEOUT, node)).isFalse();
        assertThat(node.initialSync().silentSeeds()).containsExactly("node-0:7946");

        site.heal();

        assertSyncs(node, 10_000);
        assertThat(node.initialSync().silentSeeds()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"dns", "firewall", "provider"})
    void otherNodesWaitForTheReadyTimeout(String fault) {
        site.resolverTimeout = fault.equals("dns") ? Duration.ofSeconds(10) : null;
        site.partition(1);
        Grapevine node = site.start(
                1, builder -> fault.equals("provider") ? builder.seedProvider(Mono::never) : builder.seeds("orders"));
        assertThat(site.isReadyWithin(READY_TIMEOUT - 100, node)).isFalse();

        List<String> lines = LogLines.withInfo(NODE_LOG, () -> site.advance(1_200));

        assertThat(node.initialSync().stage()).isEqualTo(Stage.TIMED_OUT);
        assertThat(lines).singleElement().asString().contains("no answer came from", "grapevine.expected-members");
    }

    @Test
    void theLogAndTheHealthDetailsNameTheAddressAndTheSetting() {
        site.partition(1);
        Grapevine node = site.start(1, "orders");

        List<String> lines = LogLines.withInfo(NODE_LOG, () -> site.advance(60_000));
        Health health = Objects.requireNonNull(
                new GrapevineHealthIndicator(node, List.of()).health().block());

        assertThat(lines)
                .filteredOn(line -> line.contains("no answer"))
                .singleElement()
                .asString()
                .contains("no answer came from node-0:7946", "grapevine.maps.ready-grace-period");
        assertThat(health.getStatus()).isEqualTo(Status.OUT_OF_SERVICE);
        assertThat(health.getDetails())
                .containsEntry("silentSeeds", List.of("node-0:7946"))
                .containsEntry("seeds", "unreachable");
        assertThat(health.getDetails().get("remedy")).asString().contains("grapevine.maps.ready-grace-period=0s");
    }

    @Test
    void aGracePeriodOfZeroEndsTheWait() {
        site.partition(1);
        Grapevine node = site.start(1, builder -> builder.seeds("orders")
                .expectedMembers(3)
                .settings(all -> all.withAntiEntropy(maps -> maps.withReadyGracePeriod(Duration.ZERO))));

        assertThat(site.isReadyWithin(5_200, node)).isTrue();
    }

    @Test
    void aMajorityStartsAlthoughAListedAddressIsSilent() {
        site.partition(1);
        site.list("orders", 0, 1, 2, 3);
        Grapevine first = site.start(1, builder -> builder.seeds("orders").expectedMembers(4));
        site.start(2, builder -> builder.seeds("orders").expectedMembers(4));
        assertThat(site.isReadyWithin(2 * READY_TIMEOUT, first)).isFalse();

        site.start(3, builder -> builder.seeds("orders").expectedMembers(4));

        assertThat(site.isReadyWithin(3_000, first)).isTrue();
        assertThat(first.initialSync().stage()).isEqualTo(Stage.COMPLETE);
    }

    @Test
    void aLinkToAReadyMemberEndsTheWait() {
        site.resolverTimeout = Duration.ofSeconds(10);

        assertSyncs(site.start(1, builder -> builder.seeds("node-0", "orders").expectedMembers(5)), 9_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anAddressThatIsNoLongerListedEndsTheWait(boolean isNameGone) {
        site.partition(1);
        site.list("orders", 0);
        Grapevine node = site.start(1, builder -> builder.seeds("orders").expectedMembers(3));
        assertThat(site.isReadyWithin(20_000, node)).isFalse();

        site.list("orders", isNameGone ? new int[0] : new int[] {1});

        assertThat(site.isReadyWithin(isNameGone ? 28_000 : 13_000, node)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "srv:orders"})
    void aPassingFailureOfTheLookupDoesNotEndTheWait(String seed) {
        site.partition(1);
        Grapevine node = site.start(1, builder -> builder.seeds(seed).expectedMembers(3));

        for (int i = 0; i < 40; i++) {
            assertThat(site.isReadyWithin(27_000, node)).isFalse();
            site.list("orders");
            assertThat(site.isReadyWithin(2_000, node)).isFalse();
            site.list("orders", 0, 1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"node-0", "fixed provider"})
    void fixedAddressesThatTimeOutDelayOnlyByTheGracePeriod(String seed) {
        site.partition(1);
        site.list("10.0.0.1", 0);
        Grapevine node = site.start(1, builder -> seek(builder, seed).expectedMembers(3));

        assertThat(site.isReadyWithin(10_300, node)).isTrue();
    }

    @Test
    void refusedConnectionsDelayOnlyByTheGracePeriod() {
        site.crash(0);

        assertThat(site.isReadyWithin(5_300, site.start(1, builder -> builder.seeds("srv:orders")
                        .expectedMembers(3))))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aProviderThatFailsAtOnceDelaysALoneNodeOnlyByTheGracePeriod(int expected) {
        Grapevine node = site.start(1, builder -> (expected == 0 ? builder : builder.expectedMembers(expected))
                .seedProvider(() -> Mono.error(new IOException("refused"))));

        assertThat(site.isReadyWithin(5_300, node)).isTrue();
    }

    @Test
    void aFailingNameServerDelaysALoneNodeOnlyByTheCachedFailure() {
        site.isDnsFailing = true;

        assertThat(site.isReadyWithin(11_500, site.start(1, "orders"))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "srv:orders", "failing provider"})
    void aNodeThatExpectsOthersWaitsWhileItsLookupFails(String seed) {
        site.isDnsFailing = true;
        Grapevine node = site.start(1, builder -> seek(builder, seed).expectedMembers(3));
        assertThat(site.isReadyWithin(3 * READY_TIMEOUT, node)).isFalse();
        assertThat(node.initialSync().silentSeeds()).singleElement().asString().startsWith("the lookup of ");

        site.isDnsFailing = false;

        assertSyncs(node, 25_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"unknown", "srv:unknown", "provider of an unknown name", "empty provider"})
    void theAnswerThatNobodyIsListedLetsANodeThatExpectsOthersStart(String seed) {
        Grapevine node = site.start(1, builder -> seek(builder, seed).expectedMembers(3));

        assertThat(site.isReadyWithin(11_500, node)).isTrue();
    }

    @Test
    void aNodeThatRestartsWhileLookupsFailIsNotReadyWithoutTheData() {
        site.start(1, builder -> builder.seeds("orders").expectedMembers(3));
        assertSyncs(site.start(2, builder -> builder.seeds("orders").expectedMembers(3)), 10_000);
        site.isDnsFailing = true;
        site.crash(2);

        Grapevine restarted = site.start(2, builder -> builder.seeds("orders").expectedMembers(3));

        assertThat(site.isReadyWithin(2 * READY_TIMEOUT, restarted)).isFalse();
        site.isDnsFailing = false;
        assertSyncs(restarted, 25_000);
    }

    @Test
    void aWaitingNodeStopsWithinItsShutdownTimeout() {
        site.partition(1);
        Grapevine node = site.start(1, builder -> builder.seeds("orders").expectedMembers(3));
        site.advance(30_000);

        CompletableFuture<Void> stopped = node.stop().toFuture();

        assertThat(site.within(1_000, stopped::isDone)).isTrue();
    }

    private GrapevineBuilder seek(GrapevineBuilder builder, String seed) {
        return switch (seed) {
            case "provider" -> builder.seedProvider(() -> Mono.just(List.of("node-0", "node-1")));
            case "fixed provider" -> builder.seedProvider(SeedProvider.of(List.of("10.0.0.1")));
            case "failing provider" ->
                builder.seedProvider(
                        () -> site.isDnsFailing ? Mono.error(new IOException("503")) : Mono.just(List.of("node-0")));
            case "provider of an unknown name" ->
                builder.seedProvider(() -> Mono.error(
                        new UncheckedIOException(new UnknownHostException("unknown: Name does not resolve"))));
            case "empty provider" -> builder.seedProvider(() -> Mono.just(List.of()));
            default -> builder.seeds(seed);
        };
    }

    private void assertSyncs(Grapevine node, long millis) {
        assertThat(site.isReadyWithin(millis, node)).isTrue();
        assertThat(node.map("m", Codecs.utf8()).get("k")).isEqualTo("v");
    }
}
