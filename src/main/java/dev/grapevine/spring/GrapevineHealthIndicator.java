package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.spring.support.FillingView;
import dev.grapevine.spring.support.HealthDetails;
import org.springframework.boot.health.contributor.AbstractReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import reactor.core.publisher.Mono;

/**
 * Reports whether an instance participates in its cluster.
 *
 * <p>Add it to the readiness group, never to the liveness group: a partitioned instance must not be restarted.
 *
 * <ul>
 *   <li>{@code UP}: the node has joined and completed its initial sync. It may be alone or partitioned, as the details
 *       show.
 *   <li>{@code OUT_OF_SERVICE}: the node is not ready yet, is refused by its cluster, or is leaving.
 *   <li>{@code DOWN}: the node has stopped while the application is running, or another member has superseded it.
 * </ul>
 *
 * <p>A storage failure appears only in the details. A restart would lose the writes that are held in memory, and since
 * all members store the same state, their disks tend to fill up together.
 *
 * <p>The details include:
 *
 * <ul>
 *   <li>{@code seeds}: {@code unreachable}, or {@code refused} with the reasons in {@code filling.missing}.
 *   <li>{@code silentSeeds} and {@code remedy}, while the node waits for lookups or addresses that give no answer.
 *   <li>{@code filling}: the stage of the initial sync, the missing maps, and the entries received and expected.
 *   <li>The fields of {@link dev.grapevine.membership.NodeHealth}, which do not affect the status.
 *   <li>{@code majority} and {@code absentVoters}, once a member uses majorities, and {@code advice} while there is
 *       none. They do not affect the status either.
 *   <li>{@code failingTasks}, and {@code sessions} while requests with a session get 503.
 *   <li>{@code plainLinks} and {@code certificateDaysLeft}, with TLS.
 *   <li>{@code storage}: its location, sync policy and sizes, a current write failure, and the files that were damaged
 *       at startup.
 * </ul>
 *
 * @hidden
 */
public final class GrapevineHealthIndicator extends AbstractReactiveHealthIndicator {

    private final Grapevine grapevine;
    private final Iterable<HealthDetails> features;

    public GrapevineHealthIndicator(Grapevine grapevine, Iterable<HealthDetails> features) {
        super("Grapevine health check failed");
        this.grapevine = grapevine;
        this.features = features;
    }

    @Override
    protected Mono<Health> doHealthCheck(Health.Builder builder) {
        JoinState state = grapevine.currentState();
        builder.withDetail("cluster", grapevine.cluster()).withDetail("state", GrapevineEndpoint.lifecycle(state));
        grapevine.currentStorage().ifPresent(storage -> builder.withDetail("storage", storage));
        InitialSync sync = grapevine.initialSync();
        if (!sync.unmetConditions().isEmpty()) {
            builder.withDetail("unmetConditions", sync.unmetConditions());
        }
        if (!sync.isReady() && !sync.silentSeeds().isEmpty()) {
            builder.withDetail("silentSeeds", sync.silentSeeds())
                    .withDetail(
                            "remedy",
                            "Check DNS, and that the port is open. To start without the cluster's data instead, set grapevine.maps.ready-grace-period=0s");
        }
        return switch (state) {
            case NEW, BOUND, LEFT -> Mono.just(builder.outOfService().build());
            case STOPPED -> Mono.just(builder.down().build());
            default -> Mono.just(joined(builder, state, sync));
        };
    }

    private Health joined(Health.Builder builder, JoinState join, InitialSync sync) {
        NodeHealth health = grapevine.currentHealth();
        if (sync.stage() != InitialSync.Stage.COMPLETE) {
            builder.withDetail("filling", FillingView.of(sync));
        }
        builder.status(sync.isReady() ? Status.UP : Status.OUT_OF_SERVICE)
                .withDetail("self", grapevine.self().toString())
                .withDetail("members", grapevine.members().size())
                .withDetail("joinState", join)
                .withDetail("score", health.score())
                .withDetail("isolated", health.isolated());
        if (!sync.refusals().isEmpty()) {
            builder.withDetail("seeds", "refused");
        } else if (join == JoinState.SEEKING || join == JoinState.ISOLATED) {
            builder.withDetail("seeds", "unreachable");
        }
        grapevine.currentTls().ifPresent(tls -> builder.withDetail("plainLinks", tls.plainLinks())
                .withDetail("certificateDaysLeft", tls.daysLeft()));
        if (!health.flapping().isEmpty()) {
            builder.withDetail(
                            "flapping",
                            health.flapping().stream().map(Member::name).toList())
                    .withDetail("linksFlapping", health.linksFlapping());
        }
        if (!health.relayed().isEmpty()) {
            builder.withDetail(
                    "relayed", health.relayed().stream().map(Member::name).toList());
        }
        if (!health.clocksAhead().isEmpty()) {
            builder.withDetail(
                    "clocksAhead",
                    health.clocksAhead().stream().map(Member::name).toList());
        }
        if (!health.clocksBehind().isEmpty()) {
            builder.withDetail(
                    "clocksBehind",
                    health.clocksBehind().stream().map(Member::name).toList());
        }
        if (!health.diverged().isEmpty()) {
            builder.withDetail("diverged", health.diverged());
        }
        grapevine.trackedQuorum().ifPresent(quorum -> describe(builder, quorum));
        features.forEach(feature -> builder.withDetails(feature.healthDetails()));
        if (join == JoinState.SUPERSEDED) {
            builder.down();
        }
        return builder.build();
    }

    private static void describe(Health.Builder builder, Quorum quorum) {
        builder.withDetail("majority", quorum.isMajority());
        if (!quorum.absent().isEmpty()) {
            builder.withDetail("absentVoters", quorum.absent());
        }
        if (!quorum.isMajority()) {
            builder.withDetail("advice", quorum.advice());
        }
    }
}
