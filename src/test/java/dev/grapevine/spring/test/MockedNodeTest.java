package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import dev.grapevine.Grapevine;
import dev.grapevine.shared.Events;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import reactor.core.publisher.Mono;

/** A test that puts a mock in the place of the node, which answers nothing to whatever it is asked, and completes nothing. */
@SpringBootTest(properties = "grapevine.caches=prices")
@Tag("real-time")
class MockedNodeTest {

    @Autowired
    ConfigurableApplicationContext context;

    @Autowired
    Grapevine grapevine;

    @Autowired
    CacheManager caches;

    @Test
    void theApplicationStartsPublishesEvictsAndStopsAllTheSame() {
        assertThat(grapevine.currentState()).isNull();
        context.publishEvent(new Events.Said("application", "hello"));
        Cache prices = Objects.requireNonNull(caches.getCache("prices"));
        prices.put("apple", 3);
        prices.evict("apple");
        assertThat(prices.get("apple")).isNull();
        assertTimeout(Duration.ofSeconds(20), context::stop);
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    @AutoConfigurationPackage(basePackageClasses = Events.class)
    static class App {
        @Bean
        Grapevine grapevine() {
            return (Grapevine) Proxy.newProxyInstance(
                    Grapevine.class.getClassLoader(),
                    new Class<?>[] {Grapevine.class},
                    (mock, method, arguments) -> method.getReturnType() == Mono.class ? Mono.never() : null);
        }
    }
}
