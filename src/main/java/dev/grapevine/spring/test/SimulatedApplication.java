package dev.grapevine.spring.test;

import dev.grapevine.Grapevine;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.ContextRefreshedEvent;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Runs the application in virtual time, on the first node of a simulated cluster. */
@Configuration(proxyBeanMethods = false)
final class SimulatedApplication {

    /** In virtual time, so a long timeout costs nothing. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final int members;

    SimulatedApplication(int members) {
        this.members = members;
    }

    @Bean
    SimulatedCluster grapevineSimulatedCluster(ObjectProvider<SimulatedClusterBuilder> settings) {
        return settings.getIfAvailable(SimulatedCluster::builder)
                .members(members)
                .start();
    }

    @Bean
    @Primary
    Grapevine grapevineSimulatedNode(SimulatedCluster cluster) {
        return cluster.node(0);
    }

    @Bean(name = GrapevineAutoConfiguration.SCHEDULER, defaultCandidate = false)
    Scheduler grapevineScheduler(SimulatedCluster cluster) {
        return cluster.scheduler();
    }

    /** Advances virtual time while the application waits for its node during startup and shutdown. */
    @Bean
    static BeanPostProcessor grapevineWaiting(ObjectProvider<SimulatedCluster> cluster) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return bean instanceof GrapevineLifecycle lifecycle
                        ? lifecycle.waiting(step ->
                                Mono.fromRunnable(() -> cluster.getObject().await(step, TIMEOUT)))
                        : bean;
            }
        };
    }

    @Bean
    Waiter grapevineWaiter(SimulatedCluster cluster) {
        return step -> cluster.await(step, TIMEOUT);
    }

    @Bean
    ApplicationListener<ContextRefreshedEvent> grapevineMeeting(SimulatedCluster cluster) {
        return started -> {
            cluster.awaitMembership(TIMEOUT);
            cluster.await(cluster.node(0).ready(), TIMEOUT);
        };
    }
}
