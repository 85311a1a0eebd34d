package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.InterceptedDisk.Operation;
import dev.grapevine.storage.log.DirectoryReport;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** What waits for a disk that stalls, and what goes on. */
@Tag("ci")
class SlowDiskTest extends StoredNodes {

    private static final long MIB = 1 << 20;

    private InterceptedDisk disk;

    @BeforeEach
    void createDisk() {
        disk = new InterceptedDisk(root.resolve("a"));
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIRMED", "EVERY_SECOND", "NEVER"})
    @Tag("full")
    void writersWaitForAStalledDiskWhileTopicsReadsAndPresenceGoOn(SyncPolicy sync) {
        Grapevine node = start(inMemory().storage(disk, sync));
        AtomicInteger completed = new AtomicInteger();
        CompletableFuture<Void> writes;
        try (InterceptedDisk.Stall stall = disk.stall(Operation.APPEND, "")) {
            writes = Flux.range(0, 400)
                    .concatMap(i -> map(node).put("key " + i, LARGE).doOnSuccess(done -> completed.incrementAndGet()))
                    .then()
                    .toFuture();
            stall.awaitReached();
            Await.until("the queue fills", () -> status(node).queuedBytes() > 15 * MIB);
            // Longer than a write waits for the network.
            assertPending(writes, Duration.ofMillis(1_500));
            assertThat((long) completed.get() * LARGE.length()).isLessThan(17 * MIB);
            assertThat(status(node).queuedBytes()).isLessThan(17 * MIB);
            assertThat(map(node).get("key 0")).isEqualTo(LARGE);
            assertDelivers(node);
            node.presence("users", Codecs.utf8(), Codecs.utf8())
                    .enter("ann", "phone")
                    .block(PATIENCE);
        }
        assertThat(writes).succeedsWithin(PATIENCE);
        stop(node);
        assertThat(keys(load(stored("a")))).hasSize(400);
    }

    @Test
    @Tag("full")
    void aStalledDiskBoundsItsQueueWithoutSlowingPeersAndCatchesUp() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.EVERY_SECOND));
        Grapevine peer = start(inMemory(node));
        peer.ready().block(PATIENCE);
        try (InterceptedDisk.Stall stall = disk.stall(Operation.APPEND, "")) {
            Flux.range(0, 1_000)
                    .concatMap(i -> map(peer).put("large", LARGE, Replicas.all(), PATIENCE))
                    .blockLast(PATIENCE);
            stall.awaitReached();
            put(peer, "last");
            awaitKeys(Set.of("large", "last"), node);
            assertThat(status(node).queuedBytes()).isLessThan(65 * MIB);
        }
        stop(node);
        assertThat(keys(load(stored("a")))).containsOnly("large", "last");
    }

    @Test
    void underAlwaysEveryKindOfWriteWaitsForTheSync() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        put(node, "removed");
        List<CompletableFuture<?>> writes = new ArrayList<>();
        try (InterceptedDisk.Stall stall = disk.stall(Operation.SYNC, "")) {
            Stream.of(
                            map(node).put("key", "value"),
                            map(node).put("confirmed", "value", Replicas.to(1), PATIENCE),
                            map(node).putAll(Map.of("all", "value")),
                            map(node).update("updated", value -> "value"),
                            map(node).remove("removed"),
                            node.set("set", Codecs.utf8()).add("element"),
                            node.flag("flag").enable(),
                            node.counter("counter").add(1),
                            node.counters("windows", Codecs.utf8(), Duration.ofHours(1))
                                    .add("key", 1),
                            node.register("register", Codecs.utf8()).set("value"))
                    .forEach(write -> writes.add(write.toFuture()));
            stall.awaitReached();
            assertPending(
                    CompletableFuture.anyOf(writes.toArray(CompletableFuture<?>[]::new)), Duration.ofMillis(1_500));
            assertDelivers(node);
        }
        assertThat(writes).allSatisfy(write -> assertThat(write).succeedsWithin(PATIENCE));
    }

    @Test
    void underAlwaysARepeatedRemovalWaitsForTheSyncOfTheFirst() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        put(node, "key");
        CompletableFuture<Void> repeated;
        try (InterceptedDisk.Stall stall = disk.stall(Operation.SYNC, "")) {
            map(node).remove("key").subscribe();
            stall.awaitReached();
            repeated = map(node).remove("key").toFuture();
            assertPending(repeated, Duration.ofMillis(200));
        }
        assertThat(repeated).succeedsWithin(PATIENCE);
    }

    @Test
    void underAlwaysConcurrentWritesShareOneSync() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        AtomicInteger syncs = new AtomicInteger();
        CompletableFuture<Void> writes;
        try (InterceptedDisk.Stall stall = disk.stall(Operation.SYNC, "")) {
            map(node).put("first", "value").subscribe();
            stall.awaitReached();
            disk.intercept((operation, file) -> syncs.addAndGet(operation == Operation.SYNC ? 1 : 0));
            writes = Flux.range(0, 256)
                    .flatMap(i -> map(node).put("key " + i, "value"))
                    .then()
                    .toFuture();
            Await.until("all writes are applied", () -> map(node).size() == 257);
        }
        assertThat(writes).succeedsWithin(PATIENCE);
        assertThat(syncs).hasValueBetween(1, 2);
    }

    @Test
    void underAlwaysAPeerConfirmsAWriteOnlyWhenItIsOnItsDisk() {
        Grapevine peer = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        Grapevine writer = start(inMemory(peer));
        writer.ready().block(PATIENCE);
        // The peer's record in the census must not be the write that stalls, or the put would wait before it is
        // applied.
        Await.until("the census is stored", () -> DirectoryReport.read(Path.of(disk.locate(""))).stores().stream()
                .anyMatch(store -> store.store().equals("grapevine.replicas")));
        map(writer).put("key", "earlier", Replicas.all(), PATIENCE).block(PATIENCE);
        CompletableFuture<Void> write;
        try (InterceptedDisk.Stall stall = disk.stall(Operation.SYNC, "")) {
            write = map(writer).put("key", "value", Replicas.all(), PATIENCE).toFuture();
            stall.awaitReached();
            Await.until("the peer has the write", () -> "value".equals(map(peer).get("key")));
            assertPending(write, Duration.ofMillis(1_500));
        }
        assertThat(write).succeedsWithin(PATIENCE);
    }

    @Test
    void underAlwaysWritesCompleteWhileASnapshotStalls() {
        Grapevine node = start(inMemory().storage(disk, SyncPolicy.ALWAYS));
        try (InterceptedDisk.Stall stall = disk.stall(Operation.APPEND, ".snapshot")) {
            Flux.range(0, 200).flatMap(i -> map(node).put("large", LARGE), 16).blockLast(PATIENCE);
            stall.awaitReached();
            put(node, "meanwhile");
        }
        stop(node);
        assertThat(keys(load(stored("a")))).containsOnly("large", "meanwhile");
    }

    private static void assertPending(CompletableFuture<?> write, Duration time) {
        StepVerifier.create(Mono.fromFuture(write, true)).expectTimeout(time).verify(PATIENCE);
    }

    private static void assertDelivers(Grapevine node) {
        Topic<String> topic = node.topic("topic", Codecs.utf8());
        StepVerifier.create(topic.messages().map(Message::value))
                .then(() -> topic.publish("message").block(PATIENCE))
                .expectNext("message")
                .thenCancel()
                .verify(PATIENCE);
    }
}
