package dev.grapevine.micrometer;

import dev.grapevine.membership.Quorum;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Meters of the majority. A voter is tagged only while the majority is missing, so restarts leave no meters behind. */
@NullMarked
final class VoterMeters {

    private static final int MAX_NAMED_VOTERS = 8;

    private final List<MultiGauge> awaited = new ArrayList<>();
    private volatile boolean isReady;
    private volatile boolean lacksMajority;
    private volatile List<String> absent = List.of();

    synchronized void bindTo(MeterRegistry registry, Tags tags) {
        Gauge.builder("grapevine.voters.majority", this, meters -> meters.isReady && meters.lacksMajority ? 0 : 1)
                .tags(tags)
                .description("0 while this member is ready, and lacks a majority that the cluster uses")
                .register(registry);
        Gauge.builder("grapevine.voters.absent", this, meters -> meters.absent.size())
                .tags(tags)
                .description("Voters that are dead and not yet retired")
                .register(registry);
        awaited.add(MultiGauge.builder("grapevine.voters.awaited")
                .tags(tags)
                .description("1 while this voter is absent, and the others are no majority")
                .register(registry));
        nameAbsentVoters();
    }

    void readinessChanged(boolean isReady) {
        this.isReady = isReady;
    }

    /** Takes null for a member that needs no majority any more. */
    synchronized void changed(@Nullable Quorum quorum) {
        lacksMajority = quorum != null && !quorum.isMajority();
        absent = quorum == null ? List.of() : quorum.absent();
        nameAbsentVoters();
    }

    private void nameAbsentVoters() {
        List<MultiGauge.Row<?>> rows = absent.stream()
                .distinct()
                .sorted()
                .limit(lacksMajority ? MAX_NAMED_VOTERS : 0)
                .<MultiGauge.Row<?>>map(name -> MultiGauge.Row.of(Tags.of("voter", name), 1))
                .toList();
        awaited.forEach(gauge -> gauge.register(rows));
    }
}
