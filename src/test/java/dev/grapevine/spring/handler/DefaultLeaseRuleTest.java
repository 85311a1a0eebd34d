package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.lease.Leases;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineConnectionDetails;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.Waiter;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
class DefaultLeaseRuleTest {

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).start();

    @Test
    void warnsOnceWhenTheThirdMemberJoins(CapturedOutput log) {
        application(cluster).run(context -> {
            context.getBean(Leases.class);
            grow(cluster, 2);
            assertThat(warnings(log)).isZero();

            grow(cluster, 3);
            assertThat(warnings(log)).isOne();

            context.start();
            grow(cluster, 4);
            assertThat(warnings(log)).isOne();
        });
    }

    @Test
    void warnsOnlyOnceTheApplicationAsksForLeases(CapturedOutput log) {
        application(cluster).run(context -> {
            grow(cluster, 3);
            assertThat(warnings(log)).isZero();

            context.getBean(Leases.class);
            cluster.advance(Duration.ofSeconds(1));
            assertThat(warnings(log)).isOne();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"leases.rule=all", "leases.rule=\"all\"", "seeds=local:", "seeds=\"local:\""})
    void aChosenRuleOrALocalSeedGivesNoWarning(String property, CapturedOutput log) {
        useLeasesAmongThree(cluster, application(cluster).withPropertyValues("grapevine." + property));
        assertThat(warnings(log)).isZero();
    }

    @Test
    void expectedMembersGiveNoWarning(CapturedOutput log) {
        SimulatedCluster sized =
                SimulatedCluster.builder().members(3).expectedMembers(3).start();
        useLeasesAmongThree(sized, application(sized));
        assertThat(warnings(log)).isZero();
    }

    @Test
    void aLocalSeedThatConnectionDetailsReplaceDoesNotCount(CapturedOutput log) {
        useLeasesAmongThree(
                cluster,
                application(cluster)
                        .withPropertyValues("grapevine.seeds=local:")
                        .withBean(GrapevineConnectionDetails.class, () -> List::of));
        assertThat(warnings(log)).isOne();
    }

    @Test
    @Tag("real-time")
    void warnsWhenTheThirdMemberJoinsAfterTheContextRestarts(CapturedOutput log) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        GrapevineAutoConfiguration.class, GrapevineHandlersAutoConfiguration.class))
                .withPropertyValues("grapevine.cluster=rule", "grapevine.bind=127.0.0.1:0")
                .run(context -> {
                    context.getBean(Leases.class);
                    context.stop();
                    context.start();
                    try (LoopbackCluster members =
                            LoopbackCluster.around(context.getBean(Grapevine.class), () -> Grapevine.builder("rule"))) {
                        members.grow(3);
                        Await.until("the warning", () -> warnings(log) == 1);
                    }
                });
    }

    private static void useLeasesAmongThree(SimulatedCluster cluster, ApplicationContextRunner application) {
        application.run(context -> {
            context.getBean(Leases.class);
            grow(cluster, 3);
        });
    }

    private static void grow(SimulatedCluster cluster, int members) {
        cluster.grow(members);
        cluster.awaitMembership(Await.PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
    }

    private static long warnings(CapturedOutput log) {
        return log.getAll()
                .lines()
                .filter(line -> line.contains("WARN") && line.contains("use the rule all() by default"))
                .count();
    }

    private static ApplicationContextRunner application(SimulatedCluster cluster) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(GrapevineHandlersAutoConfiguration.class))
                .withUserConfiguration(Application.class)
                .withBean(Grapevine.class, () -> cluster.node(0), bean -> bean.setDestroyMethodName(""))
                .withBean(Waiter.class, () -> step -> cluster.await(step, Await.PATIENCE));
    }

    @EnableConfigurationProperties(GrapevineProperties.class)
    static class Application {}
}
