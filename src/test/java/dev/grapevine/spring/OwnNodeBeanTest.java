package dev.grapevine.spring;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.test.LoopbackCluster;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Spring infers {@code close} as the destroy method of an application's own node. */
@NullMarked
@Timeout(120)
@Tag("real-time")
class OwnNodeBeanTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNodeIsStoppedWithItsContext(boolean autoConfigured) {
        Grapevine node = Grapevine.builder(LoopbackCluster.newName())
                .bind("127.0.0.1:0")
                .daemon(true)
                .build();

        new ApplicationContextRunner()
                .withConfiguration(
                        autoConfigured
                                ? AutoConfigurations.of(GrapevineAutoConfiguration.class)
                                : AutoConfigurations.of())
                .withBean(Grapevine.class, () -> node)
                .run(context -> context.getBean(Grapevine.class).start().block(PATIENCE));

        assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
    }

    @Test
    void aSimulatedNodeDoesNotBlockTheShutdownOfItsContext() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(1).start();
        cluster.awaitMembership(PATIENCE);
        Grapevine node = cluster.node(0);

        new ApplicationContextRunner().withBean(Grapevine.class, () -> node).run(context -> assertThat(context)
                .hasNotFailed());

        assertThat(cluster.runUntil(() -> node.currentState() == JoinState.STOPPED, PATIENCE))
                .isTrue();
    }

    @Test
    void anApplicationCanCloseTheAutoConfiguredNodeBeforeItsContext() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
                .withPropertyValues("grapevine.cluster=" + LoopbackCluster.newName(), "grapevine.bind=127.0.0.1:0")
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    node.close();
                    assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
                });
    }
}
