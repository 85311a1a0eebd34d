package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.bucket4j.GrapevineProxyManager;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.OnFeatureEnabled;
import io.github.bucket4j.distributed.proxy.AsyncProxyManager;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/** Auto-configures Bucket4j's proxy managers. It precedes Spring Cloud Gateway, which looks for them. */
@NullMarked
@AutoConfiguration(
        after = GrapevineAutoConfiguration.class,
        beforeName = "org.springframework.cloud.gateway.config.GatewayAutoConfiguration")
@Conditional({OnEnabled.class, GrapevineBucket4jAutoConfiguration.OnBucket4j.class})
class GrapevineBucket4jAutoConfiguration {

    @Bean
    @ConditionalOnMissingBean
    ProxyManager<String> grapevineProxyManager(Grapevine grapevine) {
        return GrapevineProxyManager.builder(grapevine).build();
    }

    @Bean
    @ConditionalOnMissingBean
    AsyncProxyManager<String> grapevineAsyncProxyManager(Grapevine grapevine) {
        return grapevineProxyManager(grapevine).asAsync();
    }

    static final class OnBucket4j extends OnFeatureEnabled {
        OnBucket4j() {
            super("grapevine.bucket4j.enabled", "com.bucket4j:bucket4j_jdk17-core", "io.github.bucket4j.Bucket");
        }
    }
}
