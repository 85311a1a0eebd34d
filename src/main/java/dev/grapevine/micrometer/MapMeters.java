package dev.grapevine.micrometer;

import dev.grapevine.replicated.InitialSync;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Meters of the size of the state, of the initial sync, and of the writes that were not handed over when the node stopped. */
final class MapMeters {

    private final LongAdder leftBehind = new LongAdder();
    private volatile InitialSync sync =
            new InitialSync(InitialSync.Stage.SEEKING, List.of(), 0, 0, List.of(), List.of());
    private volatile long stateBytes;
    private volatile long stateBudget;

    void stateSizeChanged(long bytes, long budget) {
        stateBudget = budget;
        stateBytes = bytes;
    }

    void initialSyncChanged(InitialSync changed) {
        sync = changed;
    }

    void leftBehind(long operations) {
        leftBehind.add(operations);
    }

    void bindTo(MeterRegistry registry, Tags tags) {
        Gauge.builder("grapevine.state.bytes", this, meters -> meters.stateBytes)
                .tags(tags)
                .baseUnit("bytes")
                .description("Estimated heap of all stores and enqueued jobs")
                .register(registry);
        Gauge.builder("grapevine.state.budget.bytes", this, meters -> meters.stateBudget)
                .tags(tags)
                .baseUnit("bytes")
                .description("Size of the state beyond which local writes that grow it are refused")
                .register(registry);
        Gauge.builder("grapevine.maps.ready", this, meters -> meters.sync.isReady() ? 1 : 0)
                .tags(tags)
                .description("1 once the initial sync has completed or timed out")
                .register(registry);
        Gauge.builder("grapevine.maps.filling.entries", this, meters -> meters.sync.entries())
                .tags(tags)
                .description("Entries received for the maps whose initial sync is in progress")
                .register(registry);
        Gauge.builder("grapevine.maps.filling.expected", this, meters -> meters.sync.expected())
                .tags(tags)
                .description("Entries that peers hold of the maps whose initial sync is in progress; 0 if unknown")
                .register(registry);
        FunctionCounter.builder("grapevine.maps.left.behind", leftBehind, LongAdder::sum)
                .tags(tags)
                .description("Writes and removals that no remaining member was known to have when this one stopped")
                .register(registry);
    }
}
