package dev.grapevine.runtime.storage;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.MemoryDisk;
import dev.grapevine.storage.log.Start;
import dev.grapevine.storage.log.StoreContent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

/** A core with storage in virtual time. Disk calls take no time, unless their worker is stalled. */
final class StoringCore {

    static final String STORE = "s";

    final MemoryDisk disk;
    final DiskWorker logWorker = new DiskWorker();
    final DiskWorker snapshotWorker = new DiskWorker();

    /** The milliseconds at which the log was synced. */
    final List<Long> syncs = new ArrayList<>();

    /** The milliseconds at which snapshots were completed. */
    final List<Long> snapshots = new ArrayList<>();

    /** The positions that the core was told to be on disk. */
    final List<Long> confirmed = new ArrayList<>();

    boolean areThreadsDisposed;

    private final VirtualTimeScheduler loop = VirtualTimeScheduler.create();
    private final Environment environment;
    private final CommandQueue commands = new CommandQueue();
    private final NodeStorage storage;
    private final NodeCore core;

    StoringCore(SyncPolicy policy) {
        this(policy, new MemoryDisk(), false);
    }

    /** Starts from a directory. {@code stallsLog} holds back the first call after the load. */
    StoringCore(SyncPolicy policy, MemoryDisk disk, boolean stallsLog) {
        this.disk = disk;
        SplittableRandom random = new SplittableRandom(disk.list().hashCode());
        environment =
                new Environment(loop, loop, loop, () -> loop.now(TimeUnit.NANOSECONDS), () -> 1000 + millis(), random);
        disk.scheduler = new DiskThreads();
        storage = new NodeStorage(disk, policy, Start.CLUSTER, environment, new Recorder());
        storage.load(loop, () -> new Origin(new MemberId(0, 1), 1), () -> false).block(Duration.ZERO);
        Member self = new Member(storage.origin(), "self", new Address("127.0.0.1", 1), "zone", Map.of());
        core = new NodeCore(self, NodeSettings.defaults(), environment.random(), environment.now());
        logWorker.isStalled = stallsLog;
        disk.calls.clear();
        loop.schedule(() -> {
            storage.restore(commands);
            storage.connect(loop, commands, core);
            commands.flux().subscribe(this::step);
        });
    }

    private void step(Input input) {
        if (input instanceof Input.Synced synced) {
            confirmed.add(synced.position());
        }
        for (Effect effect : core.step(input, environment.now())) {
            if (effect instanceof Effect.Journaled changes) {
                storage.append(changes);
            } else if (effect instanceof Effect.SyncRequested request) {
                storage.sync(request.position());
            }
        }
    }

    long millis() {
        return loop.now(TimeUnit.MILLISECONDS);
    }

    void pass(long millis) {
        loop.advanceTimeBy(Duration.ofMillis(millis));
    }

    CompletableFuture<Void> put(String key) {
        return write(STORE, key, Bytes.utf8("value"));
    }

    CompletableFuture<Void> write(String store, String key, @Nullable Bytes value) {
        Mono<Void> applied = Mono.fromRunnable(() -> commands.accept(new Input.Write(store, Bytes.utf8(key), value)));
        return storage.afterWrite(store, applied).subscribeOn(loop).toFuture();
    }

    CompletableFuture<Void> close() {
        return storage.close(loop, Duration.ofSeconds(10)).toFuture();
    }

    StorageStatus status() {
        return storage.status().orElseThrow();
    }

    /** Returns whether a start from the files as they are now would have the core's state. */
    boolean isWritten() {
        Start loaded = new Start(disk.copy());
        return loaded.reports.isEmpty()
                && loaded.content().equals(StoreContent.of(core.stores().capture()));
    }

    final class DiskWorker implements Executor {

        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        private boolean isStalled;

        void stall() {
            isStalled = true;
        }

        void resume() {
            isStalled = false;
            while (!tasks.isEmpty()) {
                runOne();
            }
        }

        void runOne() {
            loop.schedule(tasks.remove());
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (!isStalled) {
                runOne();
            }
        }
    }

    private final class DiskThreads implements Scheduler {

        private final Iterator<DiskWorker> workers =
                List.of(logWorker, snapshotWorker).iterator();

        @Override
        public Disposable schedule(Runnable task) {
            throw new UnsupportedOperationException("Disk calls need the order of a worker");
        }

        @Override
        public Worker createWorker() {
            return Schedulers.fromExecutor(workers.next()).createWorker();
        }

        @Override
        public void dispose() {
            areThreadsDisposed = true;
        }
    }

    private final class Recorder implements GrapevineObserver {

        @Override
        public void storageSynced(long nanos) {
            syncs.add(millis());
        }

        @Override
        public void snapshotWritten(long bytes, long nanos) {
            snapshots.add(millis());
        }
    }
}
