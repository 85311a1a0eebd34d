package dev.grapevine.runtime.node;

import static dev.grapevine.runtime.node.NodeFixture.member;
import static dev.grapevine.runtime.node.NodeFixture.step;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.runtime.store.StoreView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class AntiEntropyPipelineTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Origin PEER = member(2).origin();
    private static final Bytes KEY = Bytes.utf8("k");
    private static final Sibling WRITE = new Sibling(new Dot(PEER, 1), new HybridTimestamp(1, 0), Bytes.utf8("v"));

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final NodeFixture fixture = new NodeFixture(time);
    private final NodeViews views = fixture.node.views();
    private final AntiEntropyPipeline pipeline =
            new AntiEntropyPipeline(views, fixture.node.log(), fixture.node.observer(), fixture.node.commands(), time);

    @Test
    void aRepairBecomesReadableBeforeTheNodeReportsReady() {
        views.stores().setEntriesSource(store -> SortedTree.<Siblings>empty().with(KEY, Siblings.of(List.of(WRITE))));
        StoreView view = views.stores().of("s");
        List<Siblings> readWhenReady = new ArrayList<>();
        views.initialSync()
                .changes(Schedulers.immediate())
                .filter(InitialSync::isReady)
                .subscribe(ready -> readWhenReady.add(view.get(KEY)));

        everySecond(
                        step(new Effect.Compared("s", PEER, 1, 0, 1_000, 1_000, 0)),
                        step(new Effect.Close(PEER)),
                        step(
                                new Effect.FillingChanged(
                                        new Filling(Filling.Stage.FILLED, List.of(), 0, 0), List.of(), List.of()),
                                new Effect.StoreChanged("s", KEY, WRITE.value(), PEER)),
                        step(new Effect.Compared("s", PEER, 0, 0, 4_000, 0, 4_000)))
                .expectNoEvent(SECOND)
                .assertNext(diff -> assertThat(missingHere()).containsExactly(1L))
                .expectNoEvent(SECOND.multipliedBy(2))
                .assertNext(diff -> assertThat(readWhenReady).containsExactly(Siblings.of(List.of(WRITE))))
                .expectNoEvent(SECOND)
                .assertNext(diff -> assertThat(missingHere()).containsExactly(0L))
                .expectComplete()
                .verify(Duration.ofSeconds(10));

        assertThat(fixture.observed).containsExactly("compared", "initialSyncChanged", "compared");
    }

    @Test
    void unfinishedWorkContinuesOnceInALaterTurnOfTheEventLoop() {
        Flux<Step> steps = Flux.just(step(new Effect.Unfinished(), new Effect.Unfinished()));

        StepVerifier.withVirtualTime(
                        () -> pipeline.antiEntropyDiffs(steps)
                                .thenMany(fixture.node.commands().flux()),
                        () -> time,
                        Long.MAX_VALUE)
                .expectSubscription()
                .expectNoEvent(Duration.ofNanos(1))
                .expectNext(new Input.Proceed())
                .expectNoEvent(SECOND)
                .thenCancel()
                .verify(Duration.ofSeconds(10));
    }

    private StepVerifier.Step<List<Effect.OfStore>> everySecond(Step... steps) {
        return StepVerifier.withVirtualTime(
                        () -> pipeline.antiEntropyDiffs(Flux.just(steps).delayElements(SECOND, time)),
                        () -> time,
                        Long.MAX_VALUE)
                .expectSubscription();
    }

    private Stream<Long> missingHere() {
        return views.comparisons().latest(PEER::equals).stream().map(Comparison::missingHere);
    }
}
