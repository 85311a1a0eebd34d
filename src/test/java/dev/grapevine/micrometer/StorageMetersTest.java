package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StorageMetersTest {

    private static final StorageStatus GOOD = new StorageStatus("/data", SyncPolicy.ALWAYS, 900, 0, null, List.of());

    private final MicrometerObserver observer = new MicrometerObserver(Tags.of("node", "a"), 1);
    private final MeterRegistry registry = new SimpleMeterRegistry();

    @Test
    void theMetersExistOnlyWithStorage() {
        observer.bindTo(registry);
        assertThat(registry.getMeters())
                .noneMatch(meter -> meter.getId().getName().startsWith("grapevine.storage"));

        observer.storageChanged(GOOD);

        assertThat(gauge("disk.bytes")).isEqualTo(900);
    }

    @Test
    void aRegistryThatIsBoundAfterTheStartShowsTheLoad() {
        observer.storageLoaded(42, 1_500_000_000);
        observer.storageChanged(GOOD);

        observer.bindTo(registry);

        assertThat(gauge("load.entries")).isEqualTo(42);
        assertThat(gauge("load.time")).isEqualTo(1.5);
    }

    @Test
    void theGaugesFollowAFailureAndTheRecovery() {
        observer.bindTo(registry);
        observer.storageChanged(new StorageStatus("/data", SyncPolicy.ALWAYS, 700, 30, "full", List.of("a", "b")));
        assertThat(List.of(gauge("disk.bytes"), gauge("queued.bytes"), gauge("failed"), gauge("damaged.files")))
                .containsExactly(700.0, 30.0, 1.0, 2.0);

        observer.storageChanged(GOOD);

        assertThat(gauge("failed")).isZero();
    }

    @Test
    void eachSyncAndSnapshotIsTimedOnce() {
        observer.bindTo(registry);
        observer.storageChanged(GOOD);
        observer.storageChanged(GOOD);

        observer.storageSynced(2_000);
        observer.storageSynced(3_000);
        observer.snapshotWritten(800, 70_000);

        assertThat(timer("syncs").count()).isEqualTo(2);
        assertThat(timer("syncs").totalTime(TimeUnit.NANOSECONDS)).isEqualTo(5_000);
        assertThat(timer("snapshots").totalTime(TimeUnit.NANOSECONDS)).isEqualTo(70_000);
        assertThat(gauge("snapshot.bytes")).isEqualTo(800);
    }

    private double gauge(String name) {
        return registry.get("grapevine.storage." + name)
                .tag("node", "a")
                .gauge()
                .value();
    }

    private Timer timer(String name) {
        return registry.get("grapevine.storage." + name).tag("node", "a").timer();
    }
}
