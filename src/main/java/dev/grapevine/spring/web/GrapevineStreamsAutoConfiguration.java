package dev.grapevine.spring.web;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.Objects;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.codec.ServerSentEvent;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Auto-configures {@link BrowserStreams}.
 *
 * @hidden
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@Conditional(OnEnabled.class)
@ConditionalOnBean(value = Grapevine.class)
@ConditionalOnClass(ServerSentEvent.class)
@ConditionalOnMissingBean(value = BrowserStreams.class, search = SearchStrategy.CURRENT)
@EnableConfigurationProperties(GrapevineStreamsProperties.class)
@Import(ManagedNode.class)
public class GrapevineStreamsAutoConfiguration {

    private static final String THREADS = "grapevineStreamThreads";

    private static final Duration MAX_READINESS_DELAY = Duration.ofSeconds(60);

    /** Threads start on demand. Not a default candidate, so it is never injected where an application asks for any {@code Scheduler}. */
    @Bean(name = THREADS, defaultCandidate = false, destroyMethod = "dispose")
    Scheduler grapevineStreamThreads() {
        return Schedulers.newParallel("grapevine-streams", Runtime.getRuntime().availableProcessors(), true);
    }

    @Bean
    BrowserStreams grapevineBrowserStreams(
            ManagedNode node,
            GrapevineStreamsProperties properties,
            ObjectProvider<GrapevineJson> json,
            BeanFactory beans,
            @Qualifier(THREADS) Scheduler threads,
            @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> application) {
        return new BrowserStreams(
                node,
                properties,
                application.getIfAvailable(() -> threads),
                json.getIfUnique() == null ? null : BrowserJsonCodec.of(beans));
    }

    @Bean
    GrapevineLifecycle grapevineStreamsLifecycle(BrowserStreams streams) {
        return GrapevineLifecycle.companion(
                "browser streams", Mono.fromRunnable(streams::start), Mono.fromRunnable(streams::stop));
    }

    /** Delays readiness, or a deploy could stop the last instance from which this one can copy its buffers. */
    @Bean
    @Order(Ordered.HIGHEST_PRECEDENCE + 1)
    ApplicationRunner grapevineStreamsReadiness(
            BrowserStreams streams, @Qualifier(THREADS) Scheduler threads, ObjectProvider<Waiter> waiter) {
        return arguments -> {
            Mono<Void> ready = streams.ready();
            if (Objects.nonNull(ready)) { // the bean may be a mock
                waiter.getIfAvailable(() -> Mono::blockOptional).await(ready.take(MAX_READINESS_DELAY, threads));
            }
        };
    }

    /** Enabled under the same conditions as the node's own meters. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    @ConditionalOnProperty(name = "management.metrics.enable.grapevine", matchIfMissing = true)
    static class Meters {
        @Bean
        StreamMeters grapevineStreamMeters(BrowserStreams streams) {
            return new StreamMeters(streams.counts());
        }
    }
}
