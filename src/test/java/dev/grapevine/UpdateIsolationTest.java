package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** An update function that blocks affects only the updates of its own key, and its nested calls always end. */
@NullMarked
@Tag("real-time")
class UpdateIsolationTest extends LoopbackNodes {

    private final Grapevine node = started(1).get(0);
    private final ReplicatedMap<String, String> map = node.map("m", Codecs.utf8());
    private final ReplicatedMap<String, String> other = node.map("other", Codecs.utf8());
    private final CountDownLatch bothEntered = new CountDownLatch(2);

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
    void aFunctionThatKeepsWritingItsOwnKeyFails() {
        List<Mono<?>> writes = List.of(
                map.put("a", "inner"),
                map.put("a", "inner", Replicas.all(), PATIENCE),
                map.withStrictReads().remove("a"),
                map.putAll(Map.of("a", "inner")),
                map.putAll(Flux.just(Map.entry("a", "inner"))),
                map.removeAll(List.of("a")),
                other.update("b", value -> map.put("a", "inner").thenReturn("b").block(PATIENCE)));

        for (Mono<?> write : writes) {
            map.put("a", "first").block(PATIENCE);
            StepVerifier.create(
                            map.update("a", value -> write.thenReturn("outer").block(PATIENCE)))
                    .expectErrorMessage("Cannot write a key of map 'm' from the function that is updating it."
                            + " Return the new value instead")
                    .verify(PATIENCE);
            assertThat(map.get("a")).isNotEqualTo("outer");
        }
    }

    @Test
    void aFunctionMayCreateItsOwnEntryFirst() {
        Mono<String> update = map.update("a", value -> {
            if (value == null) {
                map.put("a", "created").block(PATIENCE);
            }
            return value + "+";
        });

        assertThat(update.block(PATIENCE)).isEqualTo("created+");
    }

    @Test
    @Tag("ci")
    void aSlowFunctionMayStartAnUpdateAsAFuture() {
        AtomicReference<CompletableFuture<String>> nested = new AtomicReference<>();

        map.update("a", value -> {
                    nested.set(map.update("a", this::add).toFuture().thenApply(String::trim));
                    return join(Mono.just("outer").delayElement(Duration.ofSeconds(2)));
                })
                .block(PATIENCE);

        assertThat(nested.get()).succeedsWithin(PATIENCE).isEqualTo("outer+");
    }

    @Test
    void aFunctionThatGivesUpOnAnUpdateOfItsOwnKeyLeavesTheKeyUsable() {
        StepVerifier.create(map.update("a", value -> map.update("a", this::add).block(Duration.ofMillis(50))))
                .expectError(IllegalStateException.class)
                .verify(PATIENCE);

        assertThat(map.update("a", this::add).block(PATIENCE)).isEqualTo("+");
    }

    @Test
    void aFunctionMayBlockOnAnUpdateOfAnotherKey() {
        map.update("a", value -> map.update("b", this::add).block(PATIENCE)).block(PATIENCE);

        assertThat(map.get("a")).isEqualTo(map.get("b")).isEqualTo("+");
    }

    @Test
    void aRepeatedFunctionMayBlockOnAnUpdateThatIsRepeatedToo() {
        Mono<String> inner = createThenUpdate("b", this::add);

        assertThat(createThenUpdate("a", value -> inner.block(PATIENCE)).block(PATIENCE))
                .isEqualTo("created+");
    }

    private Mono<String> createThenUpdate(String key, UnaryOperator<String> change) {
        return map.update(
                key,
                value -> value == null ? map.put(key, "created").thenReturn("").block(PATIENCE) : change.apply(value));
    }

    @Test
    @Tag("full")
    void aFunctionMayWaitLongForAKeyThatAnUnrelatedFunctionHolds() {
        map.update("b", value -> join(Mono.just("slow").delayElement(Duration.ofSeconds(22))))
                .subscribe();

        assertThat(map.update("a", value -> join(map.update("b", this::add))).block(PATIENCE))
                .isEqualTo("slow+");
    }

    @Test
    @Tag("full")
    void anyWaitForAnUpdateOfItsOwnKeyFailsOnceItLasts() {
        assertEachFails(
                PATIENCE,
                List.of(
                        key -> map.update(key, this::add).block(PATIENCE),
                        key -> other.update(
                                        "c", value -> map.update(key, this::add).block(PATIENCE))
                                .block(PATIENCE),
                        key -> join(map.update(key, this::add)),
                        key -> join(other.update("b", value -> join(map.update(key, this::add)))),
                        key -> {
                            CompletableFuture<String> own = new CompletableFuture<>();
                            map.update(key, this::add).subscribe(own::complete, own::completeExceptionally);
                            return own.join();
                        },
                        key -> Mono.fromFuture(map.update(key, this::add).toFuture())
                                .block(PATIENCE),
                        key -> map.update(key, this::add).share().block(), // polls, so one check may miss it
                        key -> map.update(key, this::add)
                                .timeout(PATIENCE)
                                .flux()
                                .toStream()
                                .toList()
                                .get(0),
                        key -> map.update(key, this::add)
                                .subscribeOn(Schedulers.boundedElastic())
                                .block(PATIENCE)));
    }

    /** Runs each wait inside an update of a key of its own. */
    private void assertEachFails(Duration within, List<UnaryOperator<String>> waits) {
        Map<String, CompletableFuture<String>> updates = new HashMap<>();
        for (UnaryOperator<String> wait : waits) {
            String key = "key" + updates.size();
            updates.put(key, map.update(key, value -> wait.apply(key)).toFuture());
        }
        updates.forEach((key, update) -> {
            assertThat(update)
                    .failsWithin(within)
                    .withThrowableThat()
                    .withMessageContainingAll("Cannot wait for an update of map 'm'", "nested");
            assertThat(map.update(key, this::add).block(PATIENCE)).isEqualTo("+");
        });
    }

    @Test
    @Tag("full")
    void ofTwoFunctionsThatJoinUpdatesOfEachOthersKeysOneFailsWithoutEffect() {
        Flux<String> results = Flux.merge(
                crossing(map, "a", () -> join(map.update("b", this::add))).onErrorComplete(),
                crossing(map, "b", () -> join(map.update("a", this::add))).onErrorComplete());

        assertThat(results.collectList().block(PATIENCE)).containsExactly("+");
        assertThat(map.get("a")).isEqualTo(map.get("b")).isEqualTo("+");
    }

    @Test
    @Tag("ci")
    void functionsMayJoinUpdatesOfAnotherKeyThatIsBusy() {
        Flux.range(0, 8)
                .flatMap(key -> map.update("key" + key, value -> join(map.update("total", this::addSlowly))))
                .blockLast(PATIENCE);

        assertThat(map.get("total")).isEqualTo("+".repeat(8));
    }

    @Test
    @Tag("full")
    void ofTwoFunctionsThatWaitForEachOthersMapsOneFailsWithoutEffect() {
        Mono<String> first =
                crossing(map, "a", () -> other.update("a", this::add).block(PATIENCE));
        Mono<String> second =
                crossing(other, "a", () -> map.update("a", this::add).block(PATIENCE));

        assertThat(Flux.merge(first.onErrorComplete(), second.onErrorComplete())
                        .collectList()
                        .block(PATIENCE))
                .containsExactly("+");
        assertThat(map.get("a")).isEqualTo(other.get("a")).isEqualTo("+");
        assertThat(first.then(second).block(PATIENCE)).isEqualTo("+++");
    }

    @Test
    void detachedUpdatesOfEachOthersKeysApplyOnce() {
        Mono.when(
                        crossing(map, "a", () -> map.update("b", this::add).subscribe()),
                        crossing(map, "b", () -> map.update("a", this::add).subscribe()))
                .block(PATIENCE);

        assertThat(map.update("a", value -> value).block(PATIENCE)).isEqualTo("++");
        assertThat(map.update("b", value -> value).block(PATIENCE)).isEqualTo("++");
    }

    @Test
    void aDetachedUpdateOfItsOwnKeyFollowsTheEnclosingOne() {
        map.update("a", value -> {
                    map.update("a", this::add).subscribe();
                    return "outer";
                })
                .block(PATIENCE);

        assertThat(map.update("a", value -> value).block(PATIENCE)).isEqualTo("outer+");
    }

    @Test
    void anUpdateThatIsDetachedInsideABlockedChainRuns() {
        Mono<String> chain =
                Mono.just("outer").doOnNext(value -> map.update("a", this::add).subscribe());

        map.update("a", value -> chain.block(PATIENCE)).block(PATIENCE);

        assertThat(map.update("a", value -> value).block(PATIENCE)).isEqualTo("outer+");
    }

    @Test
    void functionsThatPutEachOthersKeysRunAtMostTwice() {
        CountDownLatch bothWritten = new CountDownLatch(2);
        AtomicInteger runs = new AtomicInteger();

        Flux.just("a", "b")
                .flatMap(key -> crossing(map, key, () -> {
                    runs.incrementAndGet();
                    map.put(key.equals("a") ? "b" : "a", "").block(PATIENCE);
                    bothWritten.countDown();
                    assertThat(Await.opened(bothWritten)).isTrue();
                }))
                .blockLast(PATIENCE);

        assertThat(runs).hasValue(4);
    }

    private static String join(Mono<String> call) {
        return call.timeout(PATIENCE).toFuture().join();
    }

    private String addSlowly(@Nullable String value) {
        return join(Mono.just(add(value)).delayElement(Duration.ofMillis(200)));
    }

    private String add(@Nullable String value) {
        return value == null ? "+" : value + "+";
    }

    /** Returns an update whose function makes a nested call once two such functions have started. */
    private Mono<String> crossing(ReplicatedMap<String, String> target, String key, Runnable nested) {
        return target.update(key, value -> {
            bothEntered.countDown();
            assertThat(Await.opened(bothEntered)).isTrue();
            nested.run();
            return add(value);
        });
    }
}
