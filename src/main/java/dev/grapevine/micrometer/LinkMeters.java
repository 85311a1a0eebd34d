package dev.grapevine.micrometer;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Meters of link health. A peer is tagged only while its link is unhealthy, so restarts leave no meters behind. */
final class LinkMeters {

    private static final int MAX_NAMED_PEERS = 8;

    private final List<MultiGauge> unhealthy = new ArrayList<>();
    private volatile List<LinkStatus> links = List.of();

    synchronized void bindTo(MeterRegistry registry, Tags tags) {
        for (LinkState state : LinkState.values()) {
            Gauge.builder("grapevine.links.state", this, meters -> meters.count(state))
                    .tags(tags.and("state", TagValues.of(state)))
                    .description("Links to peers by their health")
                    .register(registry);
        }
        TimeGauge.builder("grapevine.links.rtt.longest", this, TimeUnit.NANOSECONDS, LinkMeters::longestRoundTrip)
                .tags(tags)
                .description("The latest round-trip time of the slowest link")
                .register(registry);
        unhealthy.add(MultiGauge.builder("grapevine.links.unhealthy")
                .tags(tags)
                .description("1 while the link to this peer is not healthy")
                .register(registry));
        sampled(links);
    }

    synchronized void sampled(List<LinkStatus> sample) {
        links = sample;
        List<MultiGauge.Row<?>> rows = sample.stream()
                .filter(link -> link.state() != LinkState.HEALTHY)
                .sorted(Comparator.comparing(link -> link.peer().id())) // so that the same peers stay within the limit
                .limit(MAX_NAMED_PEERS)
                .<MultiGauge.Row<?>>map(link -> MultiGauge.Row.of(tagsOf(link), 1))
                .toList();
        unhealthy.forEach(gauge -> gauge.register(rows));
    }

    /** Includes the address, because names need not be unique. */
    private static Tags tagsOf(LinkStatus link) {
        return Tags.of("peer", link.peer().name())
                .and("address", link.peer().address().toString())
                .and("state", TagValues.of(link.state()));
    }

    private long count(LinkState state) {
        return links.stream().filter(link -> link.state() == state).count();
    }

    private long longestRoundTrip() {
        return links.stream()
                .flatMap(link -> link.roundTrip().stream())
                .mapToLong(Duration::toNanos)
                .max()
                .orElse(0);
    }
}
