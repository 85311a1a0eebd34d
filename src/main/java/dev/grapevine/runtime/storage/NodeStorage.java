package dev.grapevine.runtime.storage;

import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.protocol.stores.StoreReader;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.ingress.WriteBarrier;
import dev.grapevine.runtime.storage.StorageThreads.Outcome;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.Disk;
import dev.grapevine.storage.log.StateDirectory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The lifecycle of a node's storage: it is loaded during the bind, written until the stop, and then released. */
public final class NodeStorage implements WriteBarrier {

    /** A disk that hangs only slows the calls down. */
    private static final Duration LOG_WAIT = Duration.ofMillis(200);

    private record Loaded(StateDirectory directory, StorageThreads threads, StorageLog log) {}

    private final @Nullable Disk disk;
    private final SyncPolicy sync;
    private final String cluster;
    private final Environment environment;
    private final GrapevineObserver observer;

    // Confined to the event loop.
    private @Nullable Loaded loaded;
    private List<StoredState> stores = List.of();
    /** Null unless the core is running. */
    private @Nullable NodeCore core;

    private volatile @Nullable JournalWriter writer;

    /** Creates the storage of a node, which does nothing without a disk. */
    public NodeStorage(
            @Nullable Disk disk, SyncPolicy sync, String cluster, Environment environment, GrapevineObserver observer) {
        this.disk = disk;
        this.sync = sync;
        this.cluster = cluster;
        this.environment = environment;
        this.observer = observer;
    }

    /**
     * Locks and loads the directory. Completes on the event loop.
     *
     * @param candidate supplies the origin that the node would have without storage
     * @param isStopping aborts the load
     */
    public Mono<Void> load(Scheduler eventLoop, Supplier<Origin> candidate, BooleanSupplier isStopping) {
        Disk used = disk;
        if (used == null) {
            return Mono.empty();
        }
        return Mono.defer(() -> {
                    StorageThreads threads = new StorageThreads(used, environment.nanos());
                    StorageLog log = new StorageLog(cluster, used.locate(""), environment.nanos(), isStopping);
                    RandomGenerator random =
                            new SplittableRandom(environment.random().nextLong());
                    return Mono.<Outcome<StateDirectory.Opened>>create(sink -> threads.run(
                                    () -> StateDirectory.open(
                                            used, cluster, sync, candidate, environment.nanos(), random, log),
                                    sink::success))
                            .doOnNext(outcome -> {
                                if (outcome.value() == null) {
                                    threads.dispose();
                                }
                            })
                            .publishOn(eventLoop)
                            .flatMap(outcome -> opened(outcome, threads, log));
                })
                .subscribeOn(eventLoop);
    }

    private Mono<Void> opened(Outcome<StateDirectory.Opened> outcome, StorageThreads threads, StorageLog log) {
        StateDirectory.Opened opened = outcome.value();
        if (opened == null) {
            return Mono.error(log.loadFailure(Objects.requireNonNull(outcome.failure())));
        }
        loaded = new Loaded(opened.directory(), threads, log);
        stores = opened.stores();
        long entries = stores.stream()
                .filter(store -> !store.store().equals(StoreReader.CENSUS))
                .mapToLong(store -> store.state().entries().size())
                .sum();
        log.loaded(entries, outcome.nanos(), sync);
        observer.storageLoaded(entries, outcome.nanos());
        Optional.ofNullable(opened.uncleanRun()).ifPresent(observer::uncleanShutdownDetected);
        return Mono.empty();
    }

    /** Returns the origin that the load has recorded on disk, or null without storage. */
    public @Nullable Origin origin() {
        return loaded == null ? null : loaded.directory.self();
    }

    /** Queues the loaded stores for the core, ahead of any other command for them. */
    public void restore(CommandQueue commands) {
        if (loaded != null) {
            Syncing syncing =
                    switch (sync) {
                        case CONFIRMED -> Syncing.ON_REQUEST;
                        case ALWAYS -> Syncing.ALWAYS;
                        case EVERY_SECOND, NEVER -> Syncing.IN_BACKGROUND;
                    };
            commands.accept(new Input.Restore(stores, syncing, loaded.directory.id()));
            stores = List.of();
        }
    }

    /** Begins to store the journal of a core. */
    public void connect(Scheduler eventLoop, CommandQueue commands, NodeCore core) {
        this.core = core;
        if (loaded != null) {
            writer = new JournalWriter(
                    loaded.directory,
                    loaded.threads,
                    loaded.log,
                    sync,
                    core,
                    commands,
                    eventLoop,
                    environment.nanos(),
                    observer);
            loaded = null;
        }
    }

    /** Returns the state of the stores, with or without a disk. Call on the event loop. */
    public List<StoredState> capture() {
        if (core == null) {
            throw StoppedErrors.create();
        }
        return core.stores().capture();
    }

    /** Queues the changes of a step. */
    public void append(Effect.Journaled changes) {
        if (writer != null) {
            writer.append(changes);
        }
    }

    /** Forces the changes up to a position to disk, and reports that to the core. */
    public void sync(long position) {
        if (writer != null) {
            writer.sync(position);
        }
    }

    /** Records that a step has failed, after which the core's state must not replace what is stored. */
    public void coreFailed(Throwable error) {
        core = null;
        if (writer != null) {
            writer.coreFailed(error);
        }
    }

    @Override
    public Mono<Void> afterWrite(String store, Mono<Void> applied) {
        JournalWriter current = writer;
        return current == null ? applied : applied.then(Mono.defer(() -> current.afterWrite(store)));
    }

    /**
     * Completes when the changes so far survive a kill of this process, or the storage has failed. Subscribe on the event
     * loop.
     */
    public Mono<Void> written(Duration timeout, Scheduler eventLoop) {
        JournalWriter current = writer;
        return current == null
                ? Mono.empty()
                : Mono.defer(current::written)
                        .timeout(
                                timeout,
                                Mono.error(() -> new StorageException(
                                        "The write was applied, but the disk has not responded for "
                                                + timeout.toSeconds() + " s",
                                        null)),
                                eventLoop);
    }

    /**
     * Like {@link #written}, for a call that is confirmed from memory, but gives up on a slow or failed disk without an
     * error. Under the other policies, the confirmation itself waits for the disk.
     */
    public Mono<Void> logged(Scheduler eventLoop) {
        return disk == null || syncsOnRequest() || requiresSync()
                ? Mono.empty()
                : written(LOG_WAIT, eventLoop).onErrorComplete();
    }

    /** Returns whether only the calls that must be on disk wait for it, for which other members' disks can stand in. */
    public boolean syncsOnRequest() {
        return disk != null && sync == SyncPolicy.CONFIRMED;
    }

    @Override
    public boolean requiresSync() {
        return disk != null && sync == SyncPolicy.ALWAYS;
    }

    /** Thread-safe. */
    public Optional<StorageStatus> status() {
        return Optional.ofNullable(writer).map(JournalWriter::status);
    }

    /** Returns why the log cannot be written, or null if it can or there is none. Thread-safe. */
    public @Nullable Throwable logFailure() {
        JournalWriter current = writer;
        return current == null ? null : current.logFailure();
    }

    /** Returns whether the node has storage that is working. Thread-safe. */
    public boolean isStoring() {
        return status().filter(status -> status.failure() == null).isPresent();
    }

    /** Stores what is queued and releases the directory, after a stop or a failed bind. Completes on the event loop. */
    public Mono<Void> close(Scheduler eventLoop, Duration timeout) {
        if (disk == null) {
            return Mono.empty();
        }
        return Mono.defer(() -> writer == null ? release() : writer.close(timeout))
                .subscribeOn(eventLoop)
                .publishOn(eventLoop);
    }

    private Mono<Void> release() {
        Loaded unused = loaded;
        loaded = null;
        stores = List.of();
        return unused == null
                ? Mono.empty()
                : Mono.create(sink -> unused.threads.close(unused.directory, true, sink::success));
    }
}
