package dev.grapevine.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.test.LoopbackCluster;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The evictions of a closing application. */
@NullMarked
@Tag("ci")
@Tag("real-time")
class DestroyMethodEvictionTest {

    private final String cluster = LoopbackCluster.newName();

    @ParameterizedTest
    @ValueSource(strings = {"put", "evict", "annotation"})
    void aChangeInADestroyMethodEvictsOnlyItsKeyElsewhere(String change) {
        try (ConfigurableApplicationContext peer = start("");
                ConfigurableApplicationContext stopping =
                        start(peer.getBean(Grapevine.class).self().address().toString())) {
            Cache own = cacheOf(stopping);
            Cache other = cacheOf(peer);
            other.get("tea", () -> 1);
            own.evict("tea");
            Await.until("the eviction after the join", () -> other.get("tea") == null);
            other.get("tea", () -> 1);
            other.get("milk", () -> 1);
            Prices prices = stopping.getBean(Prices.class);
            stopping.getBean(Service.class).onDestroy = switch (change) {
                case "put" -> () -> own.put("tea", 2);
                case "evict" -> () -> own.evict("tea");
                default -> () -> prices.change("tea");
            };

            stopping.close();

            Await.until("the eviction", () -> other.get("tea") == null);
            assertThat(other.get("milk", Integer.class)).isEqualTo(1);
        }
    }

    private static Cache cacheOf(ConfigurableApplicationContext context) {
        return Objects.requireNonNull(context.getBean(CacheManager.class).getCache("prices"));
    }

    private ConfigurableApplicationContext start(String seeds) {
        return new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "grapevine.cluster=" + cluster,
                        "grapevine.bind=127.0.0.1:0",
                        "grapevine.seeds=" + seeds,
                        "grapevine.caches=prices")
                .run();
    }

    static class Prices {

        @CacheEvict("prices")
        public void change(String item) {}
    }

    /** Depends on no other bean, so only the order of creation decides when Spring destroys it. */
    static final class Service implements DisposableBean {

        Runnable onDestroy = () -> {};

        @Override
        public void destroy() {
            onDestroy.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableCaching
    @ImportAutoConfiguration({GrapevineAutoConfiguration.class, GrapevineCacheAutoConfiguration.class})
    static class Application {

        @Bean
        Service service() {
            return new Service();
        }

        @Bean
        Prices prices() {
            return new Prices();
        }

        @Bean
        CacheManager cacheManager() {
            return new ConcurrentMapCacheManager();
        }
    }
}
