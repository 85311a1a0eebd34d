package dev.grapevine.spring.cache;

import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.function.SingletonSupplier;

/** Adds the filter that fits the web stack. Filters are created early, so they look the caches up later. */
@NullMarked
@Configuration(proxyBeanMethods = false)
class EvictionFilterConfiguration {

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class WebFlux {

        @Bean
        ReactiveEvictionFilter grapevineReactiveEvictionFilter(ObjectProvider<NamedCaches> caches) {
            return new ReactiveEvictionFilter(SingletonSupplier.of(caches::getObject)::obtain);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Mvc {

        @Bean
        ServletEvictionFilter grapevineServletEvictionFilter(ObjectProvider<NamedCaches> caches) {
            return new ServletEvictionFilter(SingletonSupplier.of(caches::getObject)::obtain);
        }
    }
}
