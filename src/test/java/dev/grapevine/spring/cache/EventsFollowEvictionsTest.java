package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.cache;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.spring.event.RemoteEvent;
import dev.grapevine.spring.event.SharedEvent;
import dev.grapevine.spring.support.Transactions;
import io.r2dbc.spi.ConnectionFactories;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EventsFollowEvictionsTest {

    private final CachingApplications applications = new CachingApplications(App.class);

    @AfterAll
    void stop() {
        applications.close();
    }

    private void assertListenerMisses(Runnable change) throws InterruptedException {
        cache(applications.there).put("tea", 100);
        change.run();
        assertThat(applications.there.getBean(Listener.class).reads.poll(SOON.toSeconds(), TimeUnit.SECONDS))
                .isEqualTo("miss");
    }

    @Test
    void aRemoteListenerMissesWhatThePublisherEvictedBefore() throws InterruptedException {
        for (int i = 0; i < 50; i++) {
            assertListenerMisses(() -> {
                cache(applications.here).evict("rice"); // the next eviction waits for a batch
                cache(applications.here).evict("tea");
                applications.here.publishEvent(new Changed("tea"));
            });
        }
    }

    @Test
    void anEventFollowsTheLaterEvictionsOfItsTransaction() throws InterruptedException {
        for (int i = 0; i < 50; i++) {
            assertListenerMisses(
                    () -> new TransactionTemplate(new SpringCachesTest.NoDatabase()).executeWithoutResult(status -> {
                        applications.here.publishEvent(new Changed("tea"));
                        cache(applications.here).evict("rice");
                        cache(applications.here).evict("tea");
                    }));
        }
    }

    @Test
    void evictionsPrecedeEventsAtTheEndOfAReactiveTransaction() {
        List<String> order = new ArrayList<>();
        Mono<Void> work = Mono.deferContextual(context -> Mono.fromRunnable(() -> {
            Transactions.atEnd(context, end -> order.add("event"));
            Transactions.firstAtEnd(context, end -> order.add("first eviction"));
            Transactions.firstAtEnd(context, end -> order.add("second eviction"));
        }));

        TransactionalOperator.create(new R2dbcTransactionManager(ConnectionFactories.get("r2dbc:h2:mem:///order")))
                .transactional(work)
                .block(SOON);

        assertThat(order).containsExactly("first eviction", "second eviction", "event");
    }

    record Changed(String item) {}

    static class Listener {
        final BlockingQueue<String> reads = new LinkedBlockingQueue<>();
        private final CacheManager caches;

        Listener(CacheManager caches) {
            this.caches = caches;
        }

        @EventListener
        void on(RemoteEvent<Changed> event) {
            reads.add(caches.getCache("prices").get(event.getPayload().item()) == null ? "miss" : "hit");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    @Import(Listener.class)
    static class App {
        @Bean
        SharedEvent<Changed> changed() {
            return new SharedEvent<>("changed", new ParameterizedTypeReference<Changed>() {});
        }
    }
}
