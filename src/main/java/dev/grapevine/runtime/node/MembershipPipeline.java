package dev.grapevine.runtime.node;

import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.Effect;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** Applies the decisions of the failure detector to the membership view, the quorum, the log and the observer. */
final class MembershipPipeline {

    private final Origin self;
    private final NodeViews views;
    private final NodeLog log;
    private final GrapevineObserver observer;
    private @Nullable Quorum reportedQuorum;

    MembershipPipeline(Origin self, NodeViews views, NodeLog log, GrapevineObserver observer) {
        this.self = self;
        this.views = views;
        this.log = log;
        this.observer = observer;
    }

    /** Applies the membership effects of each step, and emits them once they are visible and reported. */
    Flux<List<Effect.OfMembership>> membershipChanges(Flux<Step> steps) {
        return steps.mapNotNull(step -> step.effectsOf(Effect.OfMembership.class))
                .doOnNext(this::updateView)
                .doOnNext(changes -> changes.forEach(this::report))
                .doOnNext(changes -> reportQuorum());
    }

    private void reportQuorum() {
        Quorum quorum = views.quorum().current();
        if (views.quorum().absence().voting() != null && !quorum.equals(reportedQuorum)) {
            reportedQuorum = quorum;
            observer.quorumChanged(quorum);
        }
    }

    /** Updates the view once per step, so that no reader sees half of a step. */
    private void updateView(List<Effect.OfMembership> effects) {
        List<Effect.MemberChanged> changes = effects.stream()
                .filter(Effect.MemberChanged.class::isInstance)
                .map(Effect.MemberChanged.class::cast)
                .toList();
        effects.stream().filter(Effect.AbsenceChanged.class::isInstance).forEach(absence -> views.quorum()
                .absent((Effect.AbsenceChanged) absence));
        if (!changes.isEmpty()) {
            changes.stream().filter(change -> !change.status().isPresent()).forEach(change -> views.comparisons()
                    .removeMember(change.member().origin()));
            log.membersChanged(views.members().changed(changes), self);
        }
        views.quorum()
                .update(views.members().answering(), views.members().members().size());
    }

    private void report(Effect.OfMembership effect) {
        if (effect instanceof Effect.MemberChanged changed) {
            observer.memberChanged(changed.member(), changed.status());
        } else if (effect instanceof Effect.JoinChanged changed) {
            log.joinChanged(changed);
            views.joinState().set(changed.state());
            observer.joinChanged(changed.state());
        } else if (effect instanceof Effect.ModeChanged changed) {
            log.modeChanged(changed);
            views.modeChanged(changed);
        } else if (effect instanceof Effect.HealthChanged changed) {
            log.healthChanged(changed.health());
            views.health().set(changed.health());
            observer.healthChanged(changed.health());
        } else if (effect instanceof Effect.AbsenceChanged changed) {
            int members = views.members().members().size();
            log.absenceChanged(
                    changed, views.quorum().isBlocked(members) ? views.quorum().explainNoMajority(members) : null);
        } else if (effect instanceof Effect.LeaveConfirmed) {
            views.left().tryEmitEmpty();
        } else {
            throw Step.unhandled(effect);
        }
    }
}
