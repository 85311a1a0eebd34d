package dev.grapevine.micrometer;

import dev.grapevine.tls.Distrust;
import dev.grapevine.tls.TlsStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Meters of link security. They are registered only once the node reports a TLS status. */
final class TlsMeters {

    private final Tags tags;
    private final List<MeterRegistry> waiting = new ArrayList<>();
    private volatile @Nullable TlsStatus status;

    TlsMeters(Tags tags) {
        this.tags = tags;
    }

    synchronized void changed(TlsStatus now) {
        status = now;
        waiting.forEach(this::show);
        waiting.clear();
    }

    synchronized void bindTo(MeterRegistry registry) {
        if (status == null) {
            waiting.add(registry);
        } else {
            show(registry);
        }
    }

    private TlsStatus latest() {
        return Objects.requireNonNull(status);
    }

    private void show(MeterRegistry registry) {
        Gauge.builder("grapevine.tls.links.plain", this, meters -> meters.latest()
                        .plainLinks())
                .tags(tags)
                .description("Links without TLS")
                .register(registry);
        Gauge.builder("grapevine.tls.certificate.days", this, meters -> meters.latest()
                        .daysLeft())
                .tags(tags)
                .baseUnit("days")
                .description("Whole days until this member's certificate expires")
                .register(registry);
        for (Distrust cause : Distrust.values()) {
            FunctionCounter.builder("grapevine.tls.refused", this, meters -> meters.latest()
                            .refused()
                            .getOrDefault(cause, 0L))
                    .tags(tags.and("cause", TagValues.of(cause)))
                    .description("Peers that were refused because they are not trusted")
                    .register(registry);
        }
    }
}
