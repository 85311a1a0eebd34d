package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** A pod starts on Kubernetes, whose name server may repeat an answer from before that start. */
@NullMarked
class CachingNameServerTest {

    private static final int HOLDER = 0;
    private static final int POD = 1;
    private static final int STOPPED = 2;

    private final SimulatedSite site = new SimulatedSite(1, 3);

    @BeforeEach
    void runOnKubernetes() {
        site.listingDelay = Duration.ofSeconds(35);
        site.crash(STOPPED);
    }

    @ParameterizedTest
    @CsvSource({"orders, false", "srv:orders, false", "srv:orders, true"})
    void anAnswerWithoutThePodMakesItWaitForANewerOne(String seed, boolean listsAStoppedPod) {
        startHolder();
        if (listsAStoppedPod) {
            site.list("orders", STOPPED);
        }
        Grapevine pod = site.start(POD, seed);
        assertThat(site.isReadyWithin(29_000, pod)).isFalse();

        site.list("orders", HOLDER, POD);

        assertThat(site.isReadyWithin(6_000, pod)).isTrue();
        assertThat(pod.map("menu", Codecs.utf8()).get("soup")).isEqualTo("6");
    }

    @Test
    void aPodThatIsNeverListedStartsAloneAfterTheDelay() {
        Grapevine pod = site.start(POD, "orders");

        assertThat(site.isReadyWithin(34_900, pod)).isFalse();
        assertThat(site.isReadyWithin(2_000, pod)).isTrue();
    }

    @Test
    void aPodThatFindsItsClusterDoesNotWait() {
        startHolder();
        site.list("orders", HOLDER, STOPPED);

        assertThat(site.isReadyWithin(500, site.start(POD, "orders"))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"srv:orders", "own-host"})
    void aListedPodWaitsOnlyForTheGracePeriod(String seed) {
        site.list("orders", POD, STOPPED);
        site.list("own-host", POD);

        assertThat(site.isReadyWithin(5_500, site.start(POD, seed))).isTrue();
    }

    @Test
    void seedsWithoutNamesWaitOnlyForTheGracePeriod() {
        Grapevine pod = site.start(POD, builder -> builder.seedProvider(() -> Mono.just(List.of())));

        assertThat(site.isReadyWithin(5_500, pod)).isTrue();
    }

    @Test
    void aGracePeriodOfZeroEndsTheWait() {
        Grapevine pod = site.start(POD, builder -> builder.seeds("orders")
                .settings(all -> all.withAntiEntropy(maps -> maps.withReadyGracePeriod(Duration.ZERO))));

        assertThat(site.isReadyWithin(200, pod)).isTrue();
    }

    private void startHolder() {
        Grapevine holder = site.start(HOLDER);
        holder.map("menu", Codecs.utf8()).put("soup", "6").subscribe();
        assertThat(site.isReadyWithin(100, holder)).isTrue();
    }
}
