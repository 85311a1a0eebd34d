package dev.grapevine.runtime.storage;

import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.LoadListener;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the log messages of a node's storage. */
final class StorageLog implements LoadListener {

    private static final Logger log = LoggerFactory.getLogger(StorageLog.class);
    private static final long PROGRESS_NANOS = 5_000_000_000L;

    private final String cluster;
    private final String location;
    private final LongSupplier nanos;
    private final BooleanSupplier isStopping;
    private long reportedAt;

    StorageLog(String cluster, String location, LongSupplier nanos, BooleanSupplier isStopping) {
        this.cluster = cluster;
        this.location = location;
        this.nanos = nanos;
        this.isStopping = isStopping;
        this.reportedAt = nanos.getAsLong();
    }

    @Override
    public void progress(long bytes, long total) {
        if (isStopping.getAsBoolean()) {
            throw StoppedErrors.create();
        }
        if (nanos.getAsLong() - reportedAt >= PROGRESS_NANOS) {
            reportedAt = nanos.getAsLong();
            log.info("{}: loading {}, {} of {} MiB read", cluster, location, bytes >> 20, total >> 20);
        }
    }

    @Override
    public void damaged(String file, long offset) {
        log.error(
                "{}: {} is damaged at byte {}; the file is kept, and what it has lost is fetched from other members",
                cluster,
                file,
                offset);
    }

    @Override
    public void missing(String file) {
        log.error("{}: {} is missing; its changes are fetched from other members", cluster, file);
    }

    @Override
    public void skipped(long changes) {
        log.warn("{}: skipped {} stored changes that depend on lost ones", cluster, changes);
    }

    /** Wraps an {@code Error}, which Reactor would rethrow past the caller of {@code start()}. */
    RuntimeException loadFailure(Throwable failure) {
        if (failure instanceof RuntimeException described) {
            return described;
        }
        String reason = failure instanceof OutOfMemoryError
                ? "the stored state does not fit in the heap. Raise -Xmx"
                : failure.toString();
        return new StorageException("Cannot load " + location + ": " + reason, failure);
    }

    void loaded(long entries, long elapsed, SyncPolicy sync) {
        log.info(
                "{}: loaded {} entries from {} in {} ms (sync {})",
                cluster,
                entries,
                location,
                elapsed / 1_000_000,
                sync);
    }

    void failed(Throwable failure) {
        log.error(
                "{}: storage has failed; running from memory and retrying. {}", cluster, failure.getMessage(), failure);
    }

    void snapshotFailed(Throwable failure) {
        log.error(
                "{}: a snapshot has failed; the log grows until a retry succeeds. {}",
                cluster,
                failure.getMessage(),
                failure);
    }

    void recovered() {
        log.info("{}: storage has recovered; {} is up to date", cluster, location);
    }

    void overflowed(long bytes) {
        log.warn(
                "{}: the disk of {} is {} MiB behind; writers wait until a snapshot has replaced the queue",
                cluster,
                location,
                bytes >> 20);
    }

    void unsaved(String reason) {
        log.error("{}: stopping before the last changes were stored. {}", cluster, reason);
    }
}
