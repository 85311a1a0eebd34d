package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.replicated.InitialSync;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.test.StepVerifier;

/** When a node says that it is ready, on real threads and sockets. */
class ReadyTest extends LoopbackNodes {

    @Test
    void aNodeThatFindsNobodyIsReadyOnceItHasJoined() {
        Grapevine alone = node();
        assertThat(alone.initialSync().stage()).isEqualTo(InitialSync.Stage.SEEKING);
        StepVerifier ready = StepVerifier.create(alone.ready()).expectComplete().verifyLater();
        alone.bind().block(PATIENCE);
        assertThat(alone.initialSync().stage()).isEqualTo(InitialSync.Stage.SEEKING);
        alone.join().block(PATIENCE);
        ready.verify(PATIENCE);
        assertThat(alone.initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
    }

    @Test
    void aNodeIsReadyAtOnceForWhoeverAsksLaterAndStillWhenItHasStopped() {
        Grapevine node = node();
        node.start().then(node.ready()).block(PATIENCE);
        StepVerifier.create(Flux.merge(node.ready(), node.ready()))
                .expectComplete()
                .verify(PATIENCE);
        node.stop().block(PATIENCE);
        StepVerifier.create(node.ready()).expectComplete().verify(PATIENCE);
    }

    @Test
    void whoeverWaitsForANodeThatStopsBeforeItIsReadyIsTold() {
        Grapevine neverBound = node();
        Grapevine neverJoined = node();
        neverJoined.bind().block(PATIENCE);
        for (Grapevine node : nodes) {
            StepVerifier.create(node.ready())
                    .expectSubscription()
                    .then(() -> node.stop().block(PATIENCE))
                    .expectErrorMessage("The node has stopped")
                    .verify(PATIENCE);
        }
        StepVerifier.create(neverBound.ready())
                .expectErrorMessage("The node has stopped")
                .verify(PATIENCE);
    }
}
