package dev.grapevine.runtime.storage;

import dev.grapevine.storage.log.Disk;
import dev.grapevine.storage.log.SnapshotWriter;
import dev.grapevine.storage.log.StateDirectory;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.scheduler.Scheduler;

/** Runs the blocking calls of an open directory: the log on one worker, and snapshots on another. */
public final class StorageThreads {

    private static final Logger log = LoggerFactory.getLogger(StorageThreads.class);

    /** The result of a call on a worker. */
    record Outcome<T>(@Nullable T value, @Nullable Throwable failure, long nanos) {}

    private final Scheduler scheduler;
    private final Scheduler.Worker logs;
    private final Scheduler.Worker snapshots;
    private final LongSupplier nanos;

    /** Confined to the snapshot worker. */
    private @Nullable SnapshotWriter snapshot;

    StorageThreads(Disk disk, LongSupplier nanos) {
        this.scheduler = disk.newScheduler();
        this.logs = scheduler.createWorker();
        this.snapshots = scheduler.createWorker();
        this.nanos = nanos;
    }

    /** Runs a call on the log worker, and passes its outcome to {@code done} there. */
    <T> void run(Supplier<T> call, Consumer<Outcome<T>> done) {
        logs.schedule(() -> done.accept(attempt(call, nanos.getAsLong())));
    }

    private <T> Outcome<T> attempt(Supplier<T> call, long startedAt) {
        try {
            return new Outcome<>(call.get(), null, nanos.getAsLong() - startedAt);
        } catch (Throwable failure) { // even after an OutOfMemoryError, writers must not wait for ever
            return new Outcome<>(null, failure, nanos.getAsLong() - startedAt);
        }
    }

    /** Writes a snapshot on its worker. {@code done} is not called if the directory is closed first. */
    void write(SnapshotWriter writer, Consumer<Outcome<Boolean>> done) {
        snapshots.schedule(() -> {
            snapshot = writer;
            writeSlice(nanos.getAsLong(), done);
        });
    }

    private void writeSlice(long startedAt, Consumer<Outcome<Boolean>> done) {
        SnapshotWriter writer = snapshot;
        if (writer == null) {
            return;
        }
        Outcome<Boolean> outcome = attempt(writer::writeSlice, startedAt);
        if (Boolean.FALSE.equals(outcome.value)) {
            snapshots.schedule(() -> writeSlice(startedAt, done));
        } else {
            abortSnapshot();
            done.accept(outcome);
        }
    }

    private void abortSnapshot() {
        if (snapshot != null) {
            snapshot.abort();
            snapshot = null;
        }
    }

    /** Cancels the snapshot and closes the directory after the calls in flight. {@code done} runs on a worker. */
    void close(StateDirectory directory, boolean isComplete, Runnable done) {
        snapshots.schedule(() -> {
            abortSnapshot();
            logs.schedule(() -> {
                try {
                    directory.close(isComplete);
                } catch (RuntimeException failure) {
                    log.debug("The directory was not closed cleanly", failure);
                }
                done.run();
                dispose();
            });
        });
    }

    /** Ends the threads, and interrupts them. */
    void dispose() {
        logs.dispose();
        snapshots.dispose();
        scheduler.dispose();
    }
}
