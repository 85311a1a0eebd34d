package dev.grapevine.spring.test;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import dev.grapevine.test.LoopbackCluster;
import java.util.Objects;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * Auto-configures a standalone node for a {@code @WebFluxTest} or {@code @WebMvcTest}, if a bean there requires one.
 *
 * <p>The {@code grapevine.*} properties do not configure it.
 */
@AutoConfiguration
@Conditional(OnEnabled.class)
public class GrapevineSliceAutoConfiguration {

    /** Starts a standalone node. */
    @Lazy
    @Bean(destroyMethod = "stop")
    @ConditionalOnMissingBean
    Grapevine grapevine() {
        Grapevine node = Grapevine.builder(LoopbackCluster.newName())
                .bind("127.0.0.1:0")
                .daemon(true)
                .build();
        return Objects.requireNonNull(node.start().block());
    }

    /** Separate, because the type of its bean needs Spring Web. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.http.codec.ServerSentEvent")
    static class Streams implements DisposableBean {
        private final Scheduler thread = Schedulers.newSingle("grapevine-streams", true);

        @Override
        public void destroy() {
            thread.dispose();
        }

        @Lazy
        @Bean(initMethod = "start", destroyMethod = "stop")
        @ConditionalOnMissingBean
        BrowserStreams grapevineBrowserStreams(Grapevine grapevine) {
            return new BrowserStreams(grapevine, GrapevineStreamsProperties.defaults(), thread, null);
        }
    }
}
