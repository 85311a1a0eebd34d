package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.observe.GrapevineObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.scheduler.VirtualTimeScheduler;

/** The heap has 1,000 bytes, of which the application holds 500 unless noted. A stride is 30. */
@NullMarked
class GrowthPacerTest {

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private long application = 500;
    private long state;
    private final List<Sinks.Empty<Void>> exchanges = new ArrayList<>();
    private final StateBudget budget = new StateBudget(
            750,
            new HeapLimit(1_000, 0, () -> application + state, enough -> application + state, () -> 0),
            () -> state,
            () -> 0,
            GrapevineObserver.NONE);
    private final GrowthPacer pacer = new GrowthPacer(budget, store -> {
        Sinks.Empty<Void> exchange = Sinks.empty();
        exchanges.add(exchange);
        return exchange.asMono();
    });

    private CompletableFuture<?> write(long growth) {
        long before = pacer.stateSize();
        state += growth;
        budget.sampleHeap(false, () -> 0);
        return pacer.afterWrite("carts", before, Mono.empty(), time).toFuture();
    }

    @Test
    void aSilentPeerDelaysNoWriteWhileTheHeapHasSpaceForItsGrowthToo() {
        application = 50;
        budget.setPeers(2);

        while (state < 250) {
            assertThat(budget.fits(10)).isTrue();
            assertThat(write(10)).as("a write at %d", state).isCompleted();
        }

        assertThat(exchanges).singleElement().matches(exchange -> exchange.currentSubscriberCount() == 1, "is running");
        assertThat(write(10)).isNotDone();
        assertThat(budget.fits(10)).as("writers wait before they are refused").isTrue();
    }

    @Test
    void theHeapKeptForThePeersIsReleasedWithoutAFurtherWrite() {
        budget.setPeers(2);
        write(31).cancel(false);
        write(170).cancel(false);
        exchanges.get(0).tryEmitEmpty().orThrow();
        assertThat(budget.fits(1)).isFalse();

        assertThat(exchanges).hasSize(2);
        exchanges.get(1).tryEmitEmpty().orThrow();

        assertThat(budget.fits(1)).isTrue();
    }

    @Test
    void inATightHeapWritesBeyondAStrideShareOneExchangeWithThePeers() {
        application = 800;
        assertThat(write(30)).isCompleted();
        List<CompletableFuture<?>> waiting = List.of(write(1), write(30));
        assertThat(waiting).noneMatch(CompletableFuture::isDone);

        exchanges.get(0).tryEmitEmpty().orThrow();

        assertThat(waiting).allMatch(CompletableFuture::isDone);
        assertThat(write(0)).isCompleted();
        assertThat(exchanges).hasSize(1);
    }

    @Test
    void inATightHeapASilentPeerDelaysOnlyFastGrowthAndNoWriteForOverASecond() {
        application = 800;
        CompletableFuture<?> first = write(31);
        assertThat(write(20)).isCompleted();
        CompletableFuture<?> ahead = write(20);
        assertThat(write(0)).isCompleted();
        assertThat(ahead).isNotDone();

        time.advanceTimeBy(Duration.ofSeconds(1));

        assertThat(List.of(first, ahead)).allMatch(CompletableFuture::isDone);
        assertThat(exchanges).hasSize(1);
    }

    @Test
    void neitherOverwritesNorChurnNorTheWritesOfPeersCauseAnExchange() {
        for (int round = 0; round < 100; round++) {
            state += 2;
            assertThat(List.of(write(0), write(20), write(-20))).allMatch(CompletableFuture::isDone);
        }

        assertThat(exchanges).isEmpty();
    }

    @Test
    void aBurstReservesHeapForThePeersUntilTheExchangeEvenIfItsCallerCancels() {
        budget.setPeers(2);
        write(150).cancel(false);
        assertThat(budget.fits(1)).isFalse();

        exchanges.get(0).tryEmitEmpty().orThrow();

        assertThat(budget.fits(1)).isTrue();
    }

    @Test
    void confirmedWritesReserveHeapForThePeersUntilTheyEnd() {
        budget.setPeers(2);
        Disposable call = pacer.whileConfirming(300, Mono.never()).subscribe();
        assertThat(budget.fits(1)).isFalse();

        call.dispose();

        assertThat(budget.fits(1)).isTrue();
    }
}
