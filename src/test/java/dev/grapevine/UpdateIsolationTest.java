package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** An update function that blocks affects only the updates of its own key. */
@NullMarked
@Tag("real-time")
class UpdateIsolationTest extends LoopbackNodes {

    private final ReplicatedMap<String, String> map = started(1).get(0).map("m", Codecs.utf8());

    @Test
    void aSlowUpdateDelaysNeitherOtherKeysNorOtherThreadsPuts() {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        CompletableFuture<String> slow = map.update("slow", value -> {
                    entered.countDown();
                    return Await.opened(released) ? value + "!" : "interrupted";
                })
                .toFuture();
        assertThat(Await.opened(entered)).isTrue();

        map.update("a", value -> "1").then(map.putAll(Map.of("b", "2"))).block(PATIENCE);
        map.put("slow", "3").subscribeOn(Schedulers.boundedElastic()).block(PATIENCE);
        released.countDown();

        assertThat(slow).succeedsWithin(PATIENCE).isEqualTo("3!");
    }

    @Test
    void functionsThatUpdateEachOthersKeysDoNotDeadlock() {
        CountDownLatch bothEntered = new CountDownLatch(2);

        Mono.when(updateWithNested("a", "b", bothEntered), updateWithNested("b", "a", bothEntered))
                .block(PATIENCE);

        assertThat(map.snapshot()).containsOnlyKeys("a", "b").allSatisfy((key, value) -> assertThat(value)
                .contains("outer", "nested"));
    }

    @Test
    void aNestedUpdateOfAnEnclosingKeyFailsImmediately() {
        Mono<String> inner = map.update("a", value -> "inner");
        Mono<String> middle = map.update("b", value -> inner.block(PATIENCE));

        StepVerifier.create(map.update("a", value -> middle.block(PATIENCE)))
                .expectErrorMessage("Cannot update a key of map 'm' from the function that is updating it."
                        + " Return the new value instead")
                .verify(PATIENCE);
        assertThat(map.size()).isZero();
        assertThat(inner.block(PATIENCE)).isEqualTo("inner");
    }

    private Mono<String> updateWithNested(String key, String other, CountDownLatch bothEntered) {
        AtomicBoolean isFirstRun = new AtomicBoolean(true);
        return map.update(key, value -> {
            if (isFirstRun.getAndSet(false)) {
                bothEntered.countDown();
                assertThat(Await.opened(bothEntered)).isTrue();
                map.update(other, nested -> nested + " nested").block(PATIENCE);
            }
            return value + " outer";
        });
    }
}
