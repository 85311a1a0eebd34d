package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.InterceptedDisk;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** File I/O stays off the event loop and off the threads of callers. */
class StorageBlockHoundTest extends LoopbackNodes {

    @TempDir
    Path root;

    @ParameterizedTest
    @EnumSource
    void nodesLoadWriteSnapshotFailAndStopWithoutABlockingCall(SyncPolicy sync) {
        InterceptedDisk disk = new InterceptedDisk(root.resolve("first"));
        CountDownLatch snapshot = new CountDownLatch(1);
        Grapevine first = keep(builder().storage(disk, sync).observer(new GrapevineObserver() {
            @Override
            public void snapshotWritten(long bytes, long nanos) {
                snapshot.countDown();
            }
        }));
        await(first.start());
        Grapevine second = keep(builder().seeds(address(first)).storage(root.resolve("second"), sync));
        await(second.start().then(second.ready()));

        String large = "x".repeat(100_000);
        await(Flux.range(0, 200)
                .flatMap(i -> map(first).put("key " + i % 20, large), 8)
                .then());
        await(map(second).put("confirmed", "value", Replicas.all(), PATIENCE));
        Await.opened(snapshot);
        failAndRecover(first, disk);
        await(first.stop().then(second.stop()));

        Grapevine restarted = keep(builder().storage(root.resolve("first"), sync));
        await(restarted.start());
        assertThat(map(restarted).size()).isEqualTo(22);
        await(restarted.stop());
        assertThat(BlockingCalls.seenOn("grapevine-disk-hound")).isEmpty();
        assertThat(BlockingCalls.seenOn("parallel-")).isEmpty();
    }

    private static void failAndRecover(Grapevine node, InterceptedDisk disk) {
        disk.intercept((operation, file) -> {
            throw new IOException("Input/output error");
        });
        await(map(node).put("failed", "value").onErrorComplete(StorageException.class));
        Await.until("the disk fails", () -> node.currentStorage().orElseThrow().failure() != null);
        disk.intercept((operation, file) -> {});
        Await.until(
                "the disk recovers", () -> node.currentStorage().orElseThrow().failure() == null);
    }

    private static GrapevineBuilder builder() {
        return Grapevine.builder("disk-hound").bind("127.0.0.1:0");
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("map", Codecs.utf8());
    }

    /** Subscribes on a thread that must not block. */
    private static void await(Mono<?> call) {
        call.subscribeOn(Schedulers.parallel()).block(PATIENCE);
    }
}
