package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
@Tag("real-time")
class LeasePropertiesTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(GrapevineAutoConfiguration.class, GrapevineHandlersAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=leases", "grapevine.bind=127.0.0.1:0");

    private static boolean isFreeAfter(Leases leases, String name, Mono<?> work) {
        return leases.tryRun(name, lease -> work)
                .onErrorComplete()
                .then(leases.tryRun(name, Mono::just))
                .block(Await.PATIENCE);
    }

    @Test
    void theReleaseDelayAppliesToTheBeanAndToTheNodesOwnLeases() {
        application.withPropertyValues("grapevine.leases.release-delay=1m").run(context -> {
            assertThat(isFreeAfter(context.getBean(Leases.class), "a", Mono.empty()))
                    .isFalse();
            assertThat(isFreeAfter(context.getBean(Grapevine.class).leases(Replicas.all()), "b", Mono.empty()))
                    .isFalse();
        });
    }

    @Test
    void withoutAGracePeriodATimeoutReleasesTheLock() {
        application.withPropertyValues("grapevine.leases.grace-period=0").run(context -> assertThat(
                        isFreeAfter(context.getBean(Leases.class), "a", Mono.error(new TimeoutException())))
                .isTrue());
    }

    @Test
    void aNegativePeriodFailsTheStartWithItsName() {
        application.withPropertyValues("grapevine.leases.grace-period=-1s").run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("grapevine.leases.grace-period"));
    }
}
