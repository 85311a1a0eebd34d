package dev.grapevine.spring;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.Grapevine;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.spring.support.ScheduledTask;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;

/** Adds the links, queues and scheduled tasks to the endpoint's JSON. */
@EndpointWebExtension(endpoint = GrapevineEndpoint.class)
final class GrapevineEndpointWebExtension {

    record Report(
            @JsonUnwrapped GrapevineEndpoint.View view,
            List<LinkView> links,
            List<QueueView> queues,
            List<TaskView> schedules) {}

    /**
     * A link as it was about a second ago at most.
     *
     * @param roundTripMillis the round trip of the latest answered ping, including queues, so it does not grow while
     *     the link is stalled; null before the first answer
     * @param backlogBytes the bytes queued for the peer, without those that the peer has yet to request again
     */
    record LinkView(
            String peer,
            String name,
            String address,
            LinkState state,
            @Nullable Double roundTripMillis,
            long backlogBytes) {

        static LinkView of(LinkStatus link) {
            return new LinkView(
                    link.peer().id().toString(),
                    link.peer().name(),
                    link.peer().address().toString(),
                    link.state(),
                    link.roundTrip().map(time -> time.toNanos() / 1e6).orElse(null),
                    link.backlogBytes());
        }
    }

    record TaskView(
            String name, @Nullable RunView last, @Nullable Instant next) {

        static TaskView of(ScheduledTask task) {
            return new TaskView(
                    task.name(),
                    task.lastRun().map(RunView::of).orElse(null),
                    task.nextRun().orElse(null));
        }
    }

    record RunView(Instant planned, Instant started, String member, ScheduledRun.Status status, long skipped) {

        static RunView of(ScheduledRun run) {
            return new RunView(run.planned(), run.started(), run.member(), run.status(), run.skipped());
        }
    }

    record QueueView(
            String name,
            long waiting,
            long delayed,
            long retrying,
            long dead,
            long bytes,
            long oldestAgeSeconds,
            long running) {

        static QueueView of(QueueStats stats, Instant now) {
            long age = Duration.between(stats.waitingSince().orElse(now), now).toSeconds();
            return new QueueView(
                    stats.queue(),
                    stats.waiting(),
                    stats.delayed(),
                    stats.retrying(),
                    stats.dead(),
                    stats.bytes(),
                    Math.max(0, age),
                    stats.running());
        }
    }

    private final GrapevineEndpoint endpoint;
    private final Grapevine grapevine;
    private final Supplier<List<ScheduledTask>> tasks;
    private final InstantSource clock;

    GrapevineEndpointWebExtension(
            GrapevineEndpoint endpoint, Grapevine grapevine, Supplier<List<ScheduledTask>> tasks, InstantSource clock) {
        this.tasks = tasks;
        this.endpoint = endpoint;
        this.grapevine = grapevine;
        this.clock = clock;
    }

    @ReadOperation
    public Report view() {
        Instant now = clock.instant();
        return new Report(
                endpoint.view(),
                grapevine.links().stream().map(LinkView::of).toList(),
                grapevine.queueStats().stream()
                        .map(stats -> QueueView.of(stats, now))
                        .toList(),
                tasks.get().stream().map(TaskView::of).toList());
    }
}
