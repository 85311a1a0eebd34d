package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.spring.support.FillingView;
import dev.grapevine.storage.StorageStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;

/** The read-only {@code grapevine} actuator endpoint, which exposes this instance's view of the cluster. */
@Endpoint(id = "grapevine", defaultAccess = Access.READ_ONLY)
final class GrapevineEndpoint {

    private final Grapevine grapevine;

    GrapevineEndpoint(Grapevine grapevine) {
        this.grapevine = grapevine;
    }

    /** Returns the view, which has no members until the node is bound. */
    @ReadOperation
    public View view() {
        JoinState state = grapevine.currentState();
        if (state == JoinState.NEW) {
            return new View(grapevine.cluster(), state, null, null, null, List.of(), null, List.of(), null);
        }
        List<MemberView> members = grapevine.members().stream().map(this::shown).toList();
        JoinState join = state == JoinState.BOUND ? null : state;
        MemberView self = shown(grapevine.self());
        HealthView health = HealthView.of(grapevine.currentHealth());
        return new View(
                grapevine.cluster(),
                lifecycle(state),
                join,
                health,
                self,
                members,
                FillingView.of(grapevine.initialSync()),
                grapevine.latestComparisons().stream().map(ComparisonView::of).toList(),
                grapevine.currentStorage().orElse(null));
    }

    /** Returns the member with this id or name, or null if none or several match. */
    @ReadOperation
    public @Nullable MemberView member(@Selector String member) {
        List<Member> found = grapevine.members().stream()
                .filter(candidate -> candidate.id().toString().equals(member)
                        || candidate.name().equals(member))
                .toList();
        return found.size() == 1 ? shown(found.get(0)) : null;
    }

    /** The field {@code state} does not say whether a node that has joined has found peers. */
    static JoinState lifecycle(JoinState state) {
        return switch (state) {
            case NEW, BOUND, LEFT, STOPPED -> state;
            default -> JoinState.JOINED;
        };
    }

    private MemberView shown(Member member) {
        Set<String> names = grapevine
                .currentTls()
                .map(tls -> member.equals(grapevine.self())
                        ? tls.names()
                        : tls.peers().getOrDefault(member.id(), Set.of()))
                .orElse(Set.of());
        return MemberView.of(member, names);
    }

    /** The nullable components are absent until the node is bound, and {@code storage} also if there is none. */
    record View(
            String cluster,
            JoinState state,
            @Nullable JoinState joinState,
            @Nullable HealthView health,
            @Nullable MemberView self,
            List<MemberView> members,
            @Nullable FillingView filling,
            List<ComparisonView> comparisons,
            @Nullable StorageStatus storage) {}

    /** A {@link NodeHealth} as JSON. */
    record HealthView(
            int score,
            boolean isolated,
            List<MemberView> flapping,
            boolean linksFlapping,
            List<String> diverged,
            List<MemberView> relayed,
            List<MemberView> clocksAhead,
            List<MemberView> clocksBehind) {

        static HealthView of(NodeHealth health) {
            return new HealthView(
                    health.score(),
                    health.isolated(),
                    health.flapping().stream().map(MemberView::of).toList(),
                    health.linksFlapping(),
                    health.diverged(),
                    health.relayed().stream().map(MemberView::of).toList(),
                    health.clocksAhead().stream().map(MemberView::of).toList(),
                    health.clocksBehind().stream().map(MemberView::of).toList());
        }
    }

    /** A {@link Comparison} as JSON, with the peer's id. */
    record ComparisonView(
            String map,
            String peer,
            Instant at,
            long missingHere,
            long missingThere,
            @Nullable Instant differsSince,
            @Nullable Instant equalAt) {

        static ComparisonView of(Comparison found) {
            return new ComparisonView(
                    found.map(),
                    found.peer().id().toString(),
                    found.at(),
                    found.missingHere(),
                    found.missingThere(),
                    found.differsSince(),
                    found.equalAt());
        }
    }

    /** @param certificateNames the names in the member's certificate; empty without TLS or without a link to the member */
    record MemberView(
            String id,
            long epoch,
            String name,
            String address,
            String zone,
            Map<String, String> metadata,
            Set<String> certificateNames) {

        static MemberView of(Member member) {
            return of(member, Set.of());
        }

        static MemberView of(Member member, Set<String> certificateNames) {
            return new MemberView(
                    member.id().toString(),
                    member.origin().epoch(),
                    member.name(),
                    member.address().toString(),
                    member.zone(),
                    member.metadata(),
                    certificateNames);
        }
    }
}
