package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.JoinState;
import org.junit.jupiter.api.Test;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

class NodeViewsTest {

    private final NodeViews views = new NodeViews();

    @Test
    void aSlowWatcherOfTheJoinStateIsToldTheLatestOnly() {
        views.joinState().set(JoinState.SEEKING);
        StepVerifier.create(views.joinState().changes(Schedulers.immediate()), 1)
                .expectNext(JoinState.SEEKING)
                .then(() -> views.joinState().set(JoinState.JOINED))
                .then(() -> views.joinState().set(JoinState.ISOLATED))
                .then(() -> views.joinState().set(JoinState.JOINED))
                .then(() -> views.joinState().set(JoinState.ALONE))
                .thenRequest(9)
                .expectNext(JoinState.ALONE)
                .then(views::complete)
                .verifyComplete();
    }
}
