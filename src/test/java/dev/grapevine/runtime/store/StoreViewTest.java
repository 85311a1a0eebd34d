package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.store.StoreView.Change;
import dev.grapevine.runtime.support.DrainSubscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.util.context.Context;

class StoreViewTest {

    private static final Scheduler INLINE = Schedulers.immediate();

    /** Writes have values of their own, the number of the write. */
    static final class Core {

        final StoreViews views = new StoreViews();
        private SortedTree<Siblings> entries = SortedTree.empty();
        private List<Effect.OfStore> step = new ArrayList<>();
        private long writes;

        Core() {
            views.setEntriesSource(store -> entries);
        }

        static Origin origin(int number) {
            return new Origin(new MemberId(number, 0), 1);
        }

        Sibling write(int origin) {
            Bytes value = Bytes.utf8(String.valueOf(++writes));
            return new Sibling(new Dot(origin(origin), writes), new HybridTimestamp(writes, 0), value);
        }

        void set(String key, @Nullable Siblings held, Origin remover) {
            Bytes raw = Bytes.utf8(key);
            Siblings before = entries.get(raw);
            entries = entries.with(raw, held);
            if (before == null ? held != null : held == null || !held.sameDots(before)) {
                step.add(
                        held == null
                                ? new Effect.StoreChanged("m", raw, null, remover)
                                : new Effect.StoreChanged(
                                        "m",
                                        raw,
                                        held.winner().value(),
                                        held.winner().dot().origin()));
            }
        }

        static @Nullable Bytes value(@Nullable Siblings held) {
            return held == null ? null : held.winner().value();
        }

        void put(String... keys) {
            for (String key : keys) {
                set(key, Siblings.of(List.of(write(1))), origin(1));
            }
        }

        void remove(String key, int remover) {
            set(key, null, origin(remover));
        }

        /** What is done within is told as one change of the whole. */
        void fill(int from, Runnable changes) {
            SortedTree<Siblings> before = entries;
            List<Effect.OfStore> told = step;
            step = new ArrayList<>();
            changes.run();
            step = told;
            step.add(new Effect.StateMerged("m", before, entries, origin(from)));
        }

        void show() {
            List<DrainSubscription<?>> given = new ArrayList<>();
            views.publish(step, given::add);
            step = new ArrayList<>();
            given.forEach(DrainSubscription::wake);
        }

        StoreView view() {
            return views.of("m");
        }

        Map<String, String> shown() {
            Map<String, String> shown = new TreeMap<>();
            view().entries()
                    .iterator(null)
                    .forEachRemaining(entry -> shown.put(
                            entry.getKey().utf8(),
                            entry.getValue().winner().value().utf8()));
            return shown;
        }
    }

    private final Core core = new Core();

    @Test
    void aBarrierOpensOnceTheWatcherHasHandledTheEarlierChanges() {
        List<Runnable> tasks = new ArrayList<>();
        List<String> events = new ArrayList<>();
        WatchBarrier barrier = new WatchBarrier();
        Runnable deliver = () -> {
            while (!tasks.isEmpty()) {
                tasks.remove(0).run();
            }
        };
        core.put("old");
        core.show();
        barrier.await().subscribe(null, null, () -> events.add("first"));
        core.view()
                .snapshotThenChanges(KeyRange.ALL, false, Schedulers.fromExecutor(tasks::add))
                .filter(change -> change.value() != null)
                .contextWrite(Context.of(WatchBarrier.class, barrier))
                .subscribe(change -> events.add(change.key().utf8()));
        deliver.run();
        barrier.await().subscribe(null, null, () -> events.add("idle"));
        core.fill(2, () -> core.put("transferred"));
        core.put("written");
        core.show();
        barrier.await().subscribe(null, null, () -> events.add("second"));
        deliver.run();

        assertThat(events).containsExactly("old", "first", "idle", "transferred", "written", "second");
    }

    @Test
    void aClosedBarrierEndsCurrentAndFutureWaits() {
        WatchBarrier barrier = new WatchBarrier();

        StepVerifier.create(barrier.await())
                .then(barrier::close)
                .expectComplete()
                .verify(Duration.ofSeconds(5));
        StepVerifier.create(barrier.await()).expectComplete().verify(Duration.ofSeconds(5));
    }

    private Flux<String> told() {
        return core.view().changes(INLINE).map(StoreViewTest::tell);
    }

    static String tell(Change change) {
        return change.value() == null
                ? "-" + change.key().utf8() + " by " + change.writer().id().high()
                : change.key().utf8() + change.value().utf8();
    }

    private Runnable step(Runnable changes) {
        return () -> {
            changes.run();
            core.show();
        };
    }

    @Test
    void aSubscriberIsGivenWhatIsThereAndThenEveryChange() {
        step(() -> core.put("b", "a")).run();
        StepVerifier.create(told())
                .expectNext("a2", "b1")
                .then(step(() -> core.put("a")))
                .expectNext("a3")
                .then(step(() -> core.remove("b", 7)))
                .expectNext("-b by 7")
                .then(core.views::complete)
                .verifyComplete();
    }

    @Test
    void aSlowSubscriberIsToldTheLatestOfEachKeyInTheOrderInWhichTheyFirstChanged() {
        step(() -> core.put("a", "z")).run();
        StepVerifier.create(told(), 2)
                .expectNext("a1", "z2")
                .then(step(() -> core.put("c", "b", "c", "a", "b")))
                .thenRequest(9)
                .expectNext("c5", "b7", "a6")
                .expectNoEvent(Duration.ofMillis(1))
                .thenCancel()
                .verify();
    }

    @Test
    void aKeyThatChangesBeforeTheWalkReachesItIsToldOnceAsItThenIs() {
        step(() -> core.put("a", "b")).run();
        StepVerifier.create(told(), 1)
                .expectNext("a1")
                .then(step(() -> core.put("b", "c")))
                .thenRequest(9)
                .expectNext("b3", "c4")
                .then(core.views::complete)
                .verifyComplete();
    }

    @Test
    void completionComesAfterWhatStillWaitsAndNeedsNoDemand() {
        step(() -> core.put("a")).run();
        StepVerifier.create(told(), 0)
                .then(core.views::complete)
                .thenRequest(1)
                .expectNext("a1")
                .verifyComplete();
        StepVerifier.create(told(), 1).expectNext("a1").verifyComplete();
    }

    @Test
    void ofKeysThatCameAndWentUnseenNothingIsTold() {
        step(() -> core.put("a")).run();
        StepVerifier.create(told(), 1)
                .expectNext("a1")
                .then(step(() -> core.put("b")))
                .then(step(() -> core.remove("b", 7)))
                .then(step(() -> core.fill(8, () -> core.put("c"))))
                .then(step(() -> core.remove("c", 7)))
                .thenRequest(9)
                .then(core.views::complete)
                .verifyComplete();
    }

    @Test
    void aStateThatWasTakenInIsToldBehindWhatChangedBeforeAndBeforeWhatChangedSince() {
        step(() -> core.put("a", "b", "c", "d")).run();
        StepVerifier.create(told(), 4)
                .expectNext("a1", "b2", "c3", "d4")
                .then(step(() -> core.put("z", "d")))
                .then(step(() -> core.fill(8, () -> {
                    core.put("a", "z", "y");
                    core.remove("c", 7);
                })))
                .thenRequest(3)
                .expectNext("z8", "d6", "a7")
                .then(step(() -> core.put("a", "b")))
                .thenRequest(9)
                .expectNext("-c by 8", "y9", "a10", "b11")
                .then(core.views::complete)
                .verifyComplete();
    }

    @Test
    void whoRemovedAKeyIsNamedThoughAStateWaitsToBeTold() {
        step(() -> core.put("a", "b", "c")).run();
        StepVerifier.create(told(), 3)
                .expectNextCount(3)
                .then(step(() -> core.fill(8, () -> core.remove("a", 5))))
                .then(step(() -> core.remove("b", 7)))
                .thenRequest(9)
                .expectNext("-a by 8", "-b by 7")
                .then(core.views::complete)
                .verifyComplete();
    }

    /** One that checks each thing it is told, and asks for more when the test says. */
    private static final class Follower extends BaseSubscriber<Change> {

        private final Map<String, String> seen = new TreeMap<>();
        private final Map<String, String> last = new HashMap<>();
        private final List<String> wrong = new ArrayList<>();
        private final CountDownLatch done = new CountDownLatch(1);
        private final @Nullable StoreView current;

        Follower(@Nullable StoreView current) {
            this.current = current;
        }

        @Override
        protected void hookOnSubscribe(Subscription subscription) {
            // asks later
        }

        @Override
        protected void hookOnNext(Change change) {
            String key = change.key().utf8();
            String value = change.value() == null ? "gone" : change.value().utf8();
            if (value.equals(last.getOrDefault(key, "gone"))) {
                wrong.add(key + " is told twice: " + value);
            }
            if (current != null && !Objects.equals(Core.value(current.get(change.key())), change.value())) {
                wrong.add(key + " is stale: " + value);
            }
            last.put(key, value);
            if (change.value() == null) {
                seen.remove(key);
            } else {
                seen.put(key, value);
            }
        }

        @Override
        protected void hookOnComplete() {
            done.countDown();
        }
    }

    /** Steps with changes of single keys and of many, back to writes that were shown before too. */
    static void randomStep(Core core, SplittableRandom random, Map<String, Siblings> earlier) {
        for (int i = random.nextInt(3); i >= 0; i--) {
            if (random.nextInt(4) == 0) {
                core.fill(8, () -> {
                    for (int j = random.nextInt(12); j > 0; j--) {
                        randomChange(core, random, earlier);
                    }
                });
            } else {
                randomChange(core, random, earlier);
            }
        }
        core.show();
    }

    private static void randomChange(Core core, SplittableRandom random, Map<String, Siblings> earlier) {
        String key = "k" + random.nextInt(16);
        Siblings held = core.entries.get(Bytes.utf8(key));
        if (held != null && random.nextInt(4) == 0) {
            earlier.put(key, held);
        }
        int what = random.nextInt(8);
        if (what < 4) {
            core.put(key);
        } else if (what < 6 || held == null) {
            core.set(key, earlier.get(key), Core.origin(7)); // also none, which is a removal
        } else if (what == 6) {
            core.remove(key, 7);
        } else { // a concurrent write that is not shown
            List<Sibling> more = new ArrayList<>(held.all());
            more.add(new Sibling(new Dot(Core.origin(9), ++core.writes), new HybridTimestamp(0, 0), Bytes.EMPTY));
            core.set(key, Siblings.of(more), Core.origin(7));
        }
    }

    @Test
    void howeverSlowEverySubscriberIsToldWhatLeadsToTheStoreAndNothingStaleOrTwice() {
        for (int seed = 0; seed < TestScale.seeds(3_000); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Core source = new Core();
            Map<String, Siblings> earlier = new HashMap<>();
            List<Follower> followers = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                if (i % 10 == 0) {
                    Follower follower = new Follower(source.view());
                    source.view().changes(INLINE).subscribe(follower);
                    followers.add(follower);
                }
                randomStep(source, random, earlier);
                for (Follower follower : followers) {
                    if (random.nextInt(3) == 0) {
                        follower.request(1 + random.nextInt(6));
                    }
                }
            }
            source.views.complete();
            for (Follower follower : followers) {
                follower.request(Long.MAX_VALUE);
                assertThat(follower.wrong).as("seed %d", seed).isEmpty();
                assertThat(follower.seen).as("seed %d", seed).isEqualTo(source.shown());
                assertThat(follower.done.getCount()).as("seed %d", seed).isZero();
            }
        }
    }

    @Test
    @Tag("ci")
    @Tag("real-time")
    void soIsOneOnAThreadOfItsOwnBesideTheNodes() throws Exception {
        Scheduler delivery = Schedulers.newParallel("delivery", 2);
        try {
            for (int seed = 0; seed < 50; seed++) {
                SplittableRandom random = new SplittableRandom(seed);
                Core source = new Core();
                Map<String, Siblings> earlier = new HashMap<>();
                List<Follower> followers = new ArrayList<>();
                for (int i = 0; i < 1000; i++) {
                    if (i % 500 == 0) {
                        Follower follower = new Follower(null);
                        source.view().changes(delivery).subscribe(follower);
                        followers.add(follower);
                    }
                    randomStep(source, random, earlier);
                    followers.forEach(follower -> follower.request(1 + random.nextInt(6)));
                }
                source.views.complete();
                for (Follower follower : followers) {
                    follower.request(Long.MAX_VALUE);
                    assertThat(follower.done.await(30, TimeUnit.SECONDS)).isTrue();
                    assertThat(follower.wrong).as("seed %d", seed).isEmpty();
                    assertThat(follower.seen).as("seed %d", seed).isEqualTo(source.shown());
                }
            }
        } finally {
            delivery.dispose();
        }
    }
}
