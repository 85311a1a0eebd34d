package dev.grapevine.spring;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.Grapevine;
import dev.grapevine.queue.QueueStats;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;

/** Adds the queues to the endpoint's JSON. {@link GrapevineEndpoint.View} is a public record, and cannot grow. */
@EndpointWebExtension(endpoint = GrapevineEndpoint.class)
final class GrapevineEndpointWebExtension {

    record Report(@JsonUnwrapped GrapevineEndpoint.View view, List<QueueView> queues) {}

    record QueueView(
            String name, long waiting, long delayed, long retrying, long dead, long bytes, long oldestAgeSeconds) {

        static QueueView of(QueueStats stats, Instant now) {
            long age = Duration.between(stats.waitingSince().orElse(now), now).toSeconds();
            return new QueueView(
                    stats.queue(),
                    stats.waiting(),
                    stats.delayed(),
                    stats.retrying(),
                    stats.dead(),
                    stats.bytes(),
                    Math.max(0, age));
        }
    }

    private final GrapevineEndpoint endpoint;
    private final Grapevine grapevine;
    private final InstantSource clock;

    GrapevineEndpointWebExtension(GrapevineEndpoint endpoint, Grapevine grapevine, InstantSource clock) {
        this.endpoint = endpoint;
        this.grapevine = grapevine;
        this.clock = clock;
    }

    @ReadOperation
    public Report view() {
        Instant now = clock.instant();
        return new Report(
                endpoint.view(),
                grapevine.queueStats().stream()
                        .map(stats -> QueueView.of(stats, now))
                        .toList());
    }
}
