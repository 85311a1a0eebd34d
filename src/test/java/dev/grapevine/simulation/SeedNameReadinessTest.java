package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

class SeedNameReadinessTest {

    private final SimulatedSite site = new SimulatedSite(1, 3);

    @Test
    void aCachedFailureIsNotCountedAsARetry() {
        startHolder();
        Grapevine node = site.start(1, "orders");
        site.advance(1_000);
        site.list("orders", 0, 1);
        assertSyncs(node, 11_000);
    }

    @ParameterizedTest
    @CsvSource({"orders, 31000", "srv:orders, 1000"})
    void aNameThatListsOnlyTheNodeIsLookedUpAgain(String seed, long millis) {
        startHolder();
        site.list("orders", 1);
        Grapevine node = site.start(1, seed);
        assertThat(site.isReadyWithin(3_000, node)).isFalse();
        site.list("orders", 0, 1);
        assertSyncs(node, millis);
    }

    @Test
    void aProviderThatListsOnlyTheNodeIsAskedAgain() {
        startHolder();
        List<String> registered = new ArrayList<>(List.of("node-1"));
        Grapevine node = site.start(1, builder -> builder.seedProvider(() -> Mono.just(List.copyOf(registered))));
        assertThat(site.isReadyWithin(3_000, node)).isFalse();
        registered.add("node-0");
        assertSyncs(node, 1_000);
    }

    @ParameterizedTest
    @CsvSource({"srv:orders, 5000", "unknown, 10000", "orders, 30000"})
    void theFirstInstanceIsReadyAfterTheGracePeriodAndOneFreshAnswer(String seed, long millis) {
        site.list("orders", 1);
        Grapevine node = site.start(1, seed);
        assertThat(site.isReadyWithin(millis - 100, node)).isFalse();
        assertThat(site.isReadyWithin(2_000, node)).isTrue();
    }

    @Test
    void theFirstInstanceStopsWaitingWhenTheSecondArrives() {
        site.list("orders", 0);
        Grapevine first = site.start(0, builder -> withGrace(builder.seeds("orders"), 60));
        assertThat(site.isReadyWithin(40_000, first)).isFalse();
        site.list("orders", 0, 1);
        site.start(1, "orders").map("m", Codecs.utf8()).put("k", "v").subscribe();
        assertSyncs(first, 1_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"node-1", "localhost", "own-host"})
    void aNodeThatListsOnlyItsOwnAddressIsReadyAfterTheGracePeriod(String seed) {
        site.list(seed, 1);
        Grapevine node = site.start(1, seed);
        assertThat(site.isReadyWithin(4_900, node)).isFalse();
        assertThat(site.isReadyWithin(300, node)).isTrue();
    }

    @Test
    void aNodeWithoutSeedsWaitsToBeDialledIfItExpectsOthers() {
        Grapevine holder = site.start(0, "node-1");
        holder.map("m", Codecs.utf8()).put("k", "v").subscribe();
        site.advance(20_000);
        assertSyncs(site.start(1, builder -> builder.expectedMembers(2)), 5_000);
    }

    @Test
    void aGracePeriodOfZeroAllowsOneAttempt() {
        assertThat(site.isReadyWithin(200, site.start(1, builder -> withGrace(builder.seeds("unknown"), 0))))
                .isTrue();
    }

    private static GrapevineBuilder withGrace(GrapevineBuilder builder, int seconds) {
        return builder.settings(
                all -> all.withAntiEntropy(maps -> maps.withReadyGracePeriod(Duration.ofSeconds(seconds))));
    }

    private void startHolder() {
        Grapevine holder = site.start(0);
        holder.map("m", Codecs.utf8()).put("k", "v").subscribe();
        assertThat(site.isReadyWithin(100, holder)).isTrue();
    }

    private void assertSyncs(Grapevine node, long millis) {
        assertThat(site.isReadyWithin(millis, node)).isTrue();
        assertThat(node.map("m", Codecs.utf8()).get("k")).isEqualTo("v");
    }
}
