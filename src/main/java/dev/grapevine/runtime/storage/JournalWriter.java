package dev.grapevine.runtime.storage;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeCore;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.runtime.storage.StorageThreads.Outcome;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.SnapshotWriter;
import dev.grapevine.storage.log.StateDirectory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Writes the core's journal to the log, one batch at a time: all that is queued while a batch is in flight forms the
 * next one, and shares its sync. Confined to the event loop.
 *
 * <p>If the log fails or falls too far behind, the queue is dropped and the directory is rebuilt from a snapshot,
 * because the whole state is in memory.
 */
final class JournalWriter {

    /** Local writers wait above this size of the queue. */
    static final long BACKPRESSURE_BYTES = 16 << 20;

    /** The limit of the queue, which the writes of peers can reach because they cannot be slowed down. */
    static final long MAX_QUEUED_BYTES = 64 << 20;

    private static final long SECOND = 1_000_000_000L;

    /** Saves a thread handoff and a system call per write, unless writers wait for the disk. */
    private static final long LINGER_NANOS = 10_000_000L;

    private static final long MAX_BACKOFF_NANOS = 30 * SECOND;

    /** Each failed snapshot leaves one more log. */
    private static final long MAX_SNAPSHOT_BACKOFF_NANOS = 600 * SECOND;

    /** How often an idle node checks that it still owns its files. A writing one does so at each sync, or every second. */
    private static final long IDLE_CHECK_NANOS = 10 * SECOND;

    private final StateDirectory directory;
    private final StorageThreads threads;
    private final StorageLog log;
    private final SyncPolicy policy;
    private final NodeCore core;
    private final CommandQueue commands;
    private final Scheduler eventLoop;
    private final LongSupplier nanos;
    private final GrapevineObserver observer;
    private final WaitingWrites waiting = new WaitingWrites();
    private final Sinks.Empty<Void> closed = Sinks.empty();

    private List<JournalEntry> queue = new ArrayList<>();
    private long queuedBytes;
    private long inFlightBytes;

    /** The position of the last entry, and of the last one that the policy counts as stored. */
    private long position;

    private long stored;

    /** The position that {@link #written} last waited for. */
    private long awaited;

    /** The position up to which the core has requested a sync, and that of the last sync. */
    private long requested;

    private long synced;

    private boolean isWriting;
    private boolean isSnapshotting;
    private boolean hasUnsynced;

    /** Whether entries were dropped, so that the log must not be continued. */
    private boolean hasGap;

    private boolean isClosing;
    private boolean isReleased;
    private volatile @Nullable Throwable logFailure;
    private @Nullable Throwable snapshotFailure;
    private @Nullable Throwable coreFailure;
    private long syncedAt;
    private long verifiedAt;
    private long retryAt;
    private long backoff = SECOND;
    private @Nullable Disposable timer;
    private long timerAt;
    private volatile StorageStatus status;

    JournalWriter(
            StateDirectory directory,
            StorageThreads threads,
            StorageLog log,
            SyncPolicy policy,
            NodeCore core,
            CommandQueue commands,
            Scheduler eventLoop,
            LongSupplier nanos,
            GrapevineObserver observer) {
        this.directory = directory;
        this.threads = threads;
        this.log = log;
        this.policy = policy;
        this.core = core;
        this.commands = commands;
        this.eventLoop = eventLoop;
        this.nanos = nanos;
        this.observer = observer;
        this.syncedAt = nanos.getAsLong();
        this.retryAt = syncedAt;
        this.verifiedAt = syncedAt;
        this.logFailure = directory.startFailure();
        if (logFailure != null) {
            log.failed(logFailure);
            commands.accept(new Input.StorageChanged(false));
            hasGap = true;
            backOff(MAX_BACKOFF_NANOS);
        }
        this.status = currentStatus();
        observer.storageChanged(status);
        wakeIn(0); // a snapshot may be due
    }

    StorageStatus status() {
        return status;
    }

    @Nullable Throwable logFailure() {
        return logFailure;
    }

    void append(Effect.Journaled changes) {
        position = changes.position();
        if (hasGap) {
            return;
        }
        boolean isFirst = queue.isEmpty();
        for (JournalEntry entry : changes.entries()) {
            queue.add(entry);
            queuedBytes += entry.size();
        }
        if (queuedBytes + inFlightBytes > MAX_QUEUED_BYTES) {
            log.overflowed(queuedBytes + inFlightBytes);
            dropQueue();
        }
        if (isFirst) {
            wakeIn(isWriting ? SECOND : linger());
        }
    }

    void sync(long upTo) {
        requested = upTo;
        if (!isWriting) {
            wakeIn(0);
        }
    }

    private boolean isSyncAwaited() {
        return policy == SyncPolicy.ALWAYS || isClosing || requested > synced;
    }

    private boolean syncsEverySecond() {
        return policy == SyncPolicy.EVERY_SECOND || policy == SyncPolicy.CONFIRMED;
    }

    private long linger() {
        boolean isAwaited = isSyncAwaited() || awaited > stored;
        return isAwaited || queuedBytes > BACKPRESSURE_BYTES / 4 ? 0 : LINGER_NANOS;
    }

    private void dropQueue() {
        hasGap = true;
        takeQueue();
    }

    private List<JournalEntry> takeQueue() {
        List<JournalEntry> taken = queue;
        queue = new ArrayList<>();
        queuedBytes = 0;
        return taken;
    }

    /** Continues to write the queue, but takes no more snapshots of the core. */
    void coreFailed(Throwable error) {
        coreFailure = error;
    }

    /** Returns when a write that has just been applied may complete. */
    Mono<Void> afterWrite(String store) {
        if (coreFailure != null && policy == SyncPolicy.ALWAYS) {
            return Mono.error(notStored(coreFailure)); // the failed step was not journaled
        }
        boolean mustWait = policy == SyncPolicy.ALWAYS
                || (logFailure == null && (hasGap || queuedBytes + inFlightBytes > BACKPRESSURE_BYTES));
        if (!mustWait || stored == position || !core.stores().isPersistent(store)) {
            return Mono.empty();
        }
        return logFailure == null ? waiting.await(position) : Mono.error(notStored(logFailure));
    }

    /** Returns when the log has been handed all changes so far, under every policy. */
    Mono<Void> written() {
        if (stored == position || logFailure != null) {
            return logFailure != null && policy == SyncPolicy.ALWAYS ? Mono.error(notStored(logFailure)) : Mono.empty();
        }
        awaited = position;
        if (!isWriting) {
            wakeIn(0);
        }
        return waiting.await(position);
    }

    private static StorageException notStored(Throwable failure) {
        return new StorageException("The write was applied, but is not on disk. " + failure.getMessage(), failure);
    }

    private void wakeIn(long delay) {
        long at = nanos.getAsLong() + delay;
        if (timer != null && timerAt - at <= 0) {
            return;
        }
        if (timer != null) {
            timer.dispose();
        }
        timerAt = at;
        Runnable wake = () -> {
            timer = null;
            advance();
        };
        timer = delay <= 0 ? eventLoop.schedule(wake) : eventLoop.schedule(wake, delay, TimeUnit.NANOSECONDS);
    }

    /** Starts the work that is due, and sets the timer for the rest. */
    private void advance() {
        if (isReleased) {
            return;
        }
        long now = nanos.getAsLong();
        long untilRetry = hasGap && logFailure == null ? 0 : retryAt - now; // an overflow needs no backoff
        if (isWriting) {
            wakeIn(SECOND); // keeps the status current while the disk hangs
        } else if (!hasGap) {
            writeIfDue(now, untilRetry);
        } else if (isClosing && position == 0 && directory.startFailure() != null) {
            release(null); // nothing has changed, and the core may not even have been restored
        } else if (coreFailure != null || (untilRetry > 0 && isClosing)) {
            release(logFailure == null ? coreFailure : logFailure);
        } else if (untilRetry > 0) {
            wakeIn(untilRetry);
        } else if (!isSnapshotting) {
            rebuild();
        }
        publishStatus();
    }

    private void writeIfDue(long now, long untilRetry) {
        boolean wantsSnapshot = !isSnapshotting
                && !isClosing
                && coreFailure == null
                && (snapshotFailure != null || directory.isSnapshotDue());
        boolean rotates = wantsSnapshot && untilRetry <= 0;
        long untilSync = syncedAt + SECOND - now;
        boolean syncs = rotates || isSyncAwaited() || (syncsEverySecond() && untilSync <= 0);
        if (rotates || !queue.isEmpty() || (syncs && hasUnsynced)) {
            syncedAt = syncs ? now : syncedAt;
            write(syncs, rotates ? core.stores().capture() : null);
            return;
        }
        if (now - verifiedAt >= IDLE_CHECK_NANOS) {
            write(false, null);
            return;
        }
        if (isClosing) {
            release(null);
            return;
        }
        wakeIn(verifiedAt + IDLE_CHECK_NANOS - now);
        if (hasUnsynced && syncsEverySecond()) {
            wakeIn(untilSync);
        }
        if (wantsSnapshot) {
            wakeIn(untilRetry);
        }
    }

    /** Writes the queue; with the stores' state, also begins a new log and a snapshot. */
    private void write(boolean syncs, @Nullable List<StoredState> state) {
        inFlightBytes = queuedBytes;
        List<JournalEntry> batch = takeQueue();
        hasUnsynced = !syncs && (hasUnsynced || !batch.isEmpty());
        long now = nanos.getAsLong();
        boolean verifies = syncs || now - verifiedAt >= SECOND;
        verifiedAt = verifies ? now : verifiedAt;
        onLogWorker(
                () -> {
                    directory.append(batch);
                    if (syncs) {
                        long startedAt = nanos.getAsLong();
                        directory.sync();
                        observer.storageSynced(nanos.getAsLong() - startedAt);
                    }
                    if (verifies) { // afterwards, so that a node which takes over later is sure to read this batch
                        directory.verify();
                    }
                    return Optional.ofNullable(state).map(directory::rotate);
                },
                (snapshot, elapsed) -> snapshot.ifPresent(this::writeSnapshot));
    }

    private void rebuild() {
        List<StoredState> state = core.stores().capture();
        hasGap = false;
        hasUnsynced = false;
        onLogWorker(() -> directory.rebuild(state), (bytes, elapsed) -> {
            snapshotWritten(bytes, elapsed);
            logFailure = null;
            commands.accept(new Input.StorageChanged(true));
        });
    }

    /** Runs a call that stores everything up to the current position. */
    private <T> void onLogWorker(Supplier<T> call, BiConsumer<T, Long> succeeded) {
        long upTo = position;
        isWriting = true;
        threads.run(call, onEventLoop(outcome -> {
            isWriting = false;
            inFlightBytes = 0;
            T result = outcome.value();
            if (result == null) {
                logFailed(Objects.requireNonNull(outcome.failure()));
            } else {
                succeeded.accept(result, outcome.nanos());
                storedUpTo(upTo);
            }
        }));
    }

    private <T> Consumer<Outcome<T>> onEventLoop(Consumer<Outcome<T>> handler) {
        return outcome -> {
            try {
                eventLoop.schedule(() -> {
                    if (!isReleased) {
                        handler.accept(outcome);
                        continueAfterCall();
                    }
                });
            } catch (RejectedExecutionException stopped) {
                return; // the stop has timed out waiting for this call
            }
        };
    }

    private void continueAfterCall() {
        if (queue.isEmpty() || linger() == 0) {
            advance();
        } else {
            wakeIn(LINGER_NANOS);
            publishStatus();
        }
    }

    private void storedUpTo(long upTo) {
        stored = upTo;
        waiting.takeUpTo(upTo).forEach(MonoSink::success);
        if (!hasUnsynced && (policy == SyncPolicy.ALWAYS || policy == SyncPolicy.CONFIRMED)) {
            synced = upTo;
            commands.accept(new Input.Synced(upTo));
        }
    }

    private void logFailed(Throwable failure) {
        if (logFailure == null) {
            log.failed(failure);
            commands.accept(new Input.StorageChanged(false));
        }
        dropQueue();
        if (logFailure != null || !isClosing) { // a stop gets one attempt to rebuild
            backOff(MAX_BACKOFF_NANOS);
        }
        endWaiting(failure);
    }

    private void endWaiting(Throwable failure) {
        logFailure = failure;
        publishStatus();
        for (MonoSink<Void> call : waiting.takeUpTo(position)) {
            if (policy == SyncPolicy.ALWAYS) {
                call.error(notStored(failure));
            } else {
                call.success();
            }
        }
    }

    private void backOff(long max) {
        retryAt = nanos.getAsLong() + Math.min(backoff, max);
        backoff = Math.min(2 * backoff, max);
    }

    private void writeSnapshot(SnapshotWriter snapshot) {
        isSnapshotting = true;
        threads.write(snapshot, onEventLoop(outcome -> {
            isSnapshotting = false;
            Throwable failure = outcome.failure();
            if (failure == null) {
                snapshotWritten(snapshot.length(), outcome.nanos());
                return;
            }
            if (snapshotFailure == null) {
                log.snapshotFailed(failure);
            }
            snapshotFailure = failure;
            backOff(MAX_SNAPSHOT_BACKOFF_NANOS);
        }));
    }

    private void snapshotWritten(long bytes, long elapsed) {
        observer.snapshotWritten(bytes, elapsed);
        snapshotFailure = null;
        backoff = SECOND;
    }

    private StorageStatus currentStatus() {
        Throwable failure = logFailure == null ? snapshotFailure : logFailure;
        return new StorageStatus(
                directory.location(),
                policy,
                directory.diskBytes(),
                queuedBytes + inFlightBytes,
                failure == null
                        ? null
                        : failure instanceof StorageException ? failure.getMessage() : failure.toString(),
                directory.damagedFiles());
    }

    private void publishStatus() {
        StorageStatus before = status;
        status = currentStatus();
        if (before.failure() != null && status.failure() == null) {
            log.recovered();
        }
        if (!status.equals(before)) {
            observer.storageChanged(status);
        }
    }

    /** Stores the queue under every policy, with one more attempt after a failure, and releases the directory. */
    Mono<Void> close(Duration timeout) {
        isClosing = true;
        retryAt = nanos.getAsLong();
        verifiedAt = retryAt - IDLE_CHECK_NANOS;
        advance();
        String timedOut =
                "The disk of " + directory.location() + " did not respond within " + timeout.toSeconds() + " s";
        return closed.asMono()
                .timeout(timeout, Mono.fromRunnable(() -> release(new StorageException(timedOut, null))), eventLoop);
    }

    private void release(@Nullable Throwable failure) {
        if (isReleased) {
            return;
        }
        isReleased = true;
        if (failure != null) {
            log.unsaved(String.valueOf(failure.getMessage()));
            endWaiting(failure);
        }
        threads.close(directory, failure == null && coreFailure == null, closed::tryEmitEmpty);
    }
}
