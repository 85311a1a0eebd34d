package dev.grapevine.micrometer;

import dev.grapevine.storage.StorageStatus;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Meters of the storage. They are registered only once the node reports a storage status. */
final class StorageMeters {

    private final Tags tags;
    private final List<MeterRegistry> waiting = new ArrayList<>();
    private final List<Timer> syncs = new CopyOnWriteArrayList<>();
    private final List<Timer> snapshots = new CopyOnWriteArrayList<>();
    private volatile @Nullable StorageStatus status;
    private volatile long loadEntries;
    private volatile long loadNanos;
    private volatile long snapshotBytes;

    StorageMeters(Tags tags) {
        this.tags = tags;
    }

    void loaded(long entries, long nanos) {
        loadEntries = entries;
        loadNanos = nanos;
    }

    synchronized void changed(StorageStatus now) {
        status = now;
        waiting.forEach(this::register);
        waiting.clear();
    }

    void synced(long nanos) {
        syncs.forEach(timer -> timer.record(nanos, TimeUnit.NANOSECONDS));
    }

    void snapshotWritten(long bytes, long nanos) {
        snapshotBytes = bytes;
        snapshots.forEach(timer -> timer.record(nanos, TimeUnit.NANOSECONDS));
    }

    synchronized void bindTo(MeterRegistry registry) {
        if (status == null) {
            waiting.add(registry);
        } else {
            register(registry);
        }
    }

    private StorageStatus latest() {
        return Objects.requireNonNull(status);
    }

    private void register(MeterRegistry registry) {
        registerStatus(registry);
        syncs.add(Timer.builder("grapevine.storage.syncs")
                .tags(tags)
                .description("Time to force the log to disk")
                .register(registry));
        snapshots.add(Timer.builder("grapevine.storage.snapshots")
                .tags(tags)
                .description("Time to write a snapshot")
                .register(registry));
        Gauge.builder("grapevine.storage.snapshot.bytes", this, meters -> meters.snapshotBytes)
                .tags(tags)
                .baseUnit("bytes")
                .description("Size of the latest snapshot written since the start")
                .register(registry);
        Gauge.builder("grapevine.storage.load.entries", this, meters -> meters.loadEntries)
                .tags(tags)
                .description("Entries loaded at the start")
                .register(registry);
        TimeGauge.builder("grapevine.storage.load.time", this, TimeUnit.NANOSECONDS, meters -> meters.loadNanos)
                .tags(tags)
                .description("Time that loading took at the start")
                .register(registry);
    }

    private void registerStatus(MeterRegistry registry) {
        Gauge.builder("grapevine.storage.disk.bytes", this, meters -> meters.latest()
                        .diskBytes())
                .tags(tags)
                .baseUnit("bytes")
                .description("Size of the snapshots and logs")
                .register(registry);
        Gauge.builder("grapevine.storage.queued.bytes", this, meters -> meters.latest()
                        .queuedBytes())
                .tags(tags)
                .baseUnit("bytes")
                .description("Size of the changes that wait to be written")
                .register(registry);
        Gauge.builder(
                        "grapevine.storage.failed",
                        this,
                        meters -> meters.latest().failure() == null ? 0 : 1)
                .tags(tags)
                .description("1 while the log or a snapshot cannot be written")
                .register(registry);
        Gauge.builder("grapevine.storage.damaged.files", this, meters -> meters.latest()
                        .damagedFiles()
                        .size())
                .tags(tags)
                .description("Files that were damaged or missing at the start")
                .register(registry);
    }
}
