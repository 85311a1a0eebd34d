package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.cache;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.spring.event.RemoteEvent;
import dev.grapevine.spring.event.SharedEvent;
import dev.grapevine.spring.support.TransactionBuffer;
import dev.grapevine.spring.support.Transactions;
import io.r2dbc.spi.ConnectionFactories;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
@Tag("real-time")
class EventsFollowEvictionsTest {

    private final CachingApplications applications = new CachingApplications(App.class);

    @AfterAll
    void stop() {
        applications.close();
    }

    private void assertListenerMisses(Runnable change) throws InterruptedException {
        loadThere();
        change.run();
        assertThat(applications.there.getBean(Listener.class).reads.poll(SOON.toSeconds(), TimeUnit.SECONDS))
                .isEqualTo("miss");
        applications.flush(); // a repeated eviction must not reach the next test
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
            TransactionBuffer buffer = Objects.requireNonNull(Transactions.current(context));
            buffer.addEvent(() -> order.add("event"));
            buffer.addEviction(end -> order.add("first eviction"), Mono.empty());
            buffer.addEviction(end -> order.add("second eviction"), Mono.empty());
        }));

        TransactionalOperator.create(new R2dbcTransactionManager(ConnectionFactories.get("r2dbc:h2:mem:///order")))
                .transactional(work)
                .block(SOON);

        assertThat(order).containsExactly("first eviction", "second eviction", "event");
    }

    @Test
    void anEventOfAnEvictingMethodFollowsItsEviction() throws InterruptedException {
        Prices prices = applications.here.getBean(Prices.class);
        assertListenerMisses(() -> prices.change("tea", () -> publishAndLinger("tea")));
        assertListenerMisses(() -> prices.changeAfterEviction("tea", () -> publishAndLinger("tea")));
    }

    @Test
    void anEventFollowsTheEvictionOfTheMethodThatEnclosesItsTransaction() throws InterruptedException {
        assertListenerMisses(() -> applications.here.getBean(Prices.class).change("tea", () -> {
            new TransactionTemplate(new SpringCachesTest.NoDatabase())
                    .executeWithoutResult(status -> applications.here.publishEvent(new Changed("tea")));
            linger();
        }));
    }

    @Test
    void anEventFollowsTheEvictionOfTheMethodThatEnclosesItsReactiveTransaction() throws InterruptedException {
        Mono<Void> committed = inReactiveTransaction(publish("tea")).then(Mono.fromRunnable(this::linger));

        assertListenerMisses(() ->
                applications.here.getBean(Prices.class).change("tea", committed).block(SOON));
    }

    @Test
    void anEventOfAnInnerTransactionFollowsItsEvictionWhileTheOuterOneIsOpen() throws InterruptedException {
        Prices prices = applications.here.getBean(Prices.class);
        // A second manager suspends the synchronizations of the first, as REQUIRES_NEW does.
        Runnable inner = () -> new TransactionTemplate(new SpringCachesTest.NoDatabase())
                .executeWithoutResult(status -> applications.here.publishEvent(new Changed("tea")));

        assertListenerMisses(
                () -> new TransactionTemplate(new SpringCachesTest.NoDatabase()).executeWithoutResult(outer -> {
                    prices.change("tea", inner);
                    CachingApplications.await(() ->
                            !applications.there.getBean(Listener.class).reads.isEmpty());
                    outer.setRollbackOnly();
                }));
    }

    @Test
    void anEventFollowsTheEvictionOfAFluxThatItsCallerHasCancelled() throws InterruptedException {
        Mono<Void> committed = inReactiveTransaction(publish("tea")).then(Mono.fromRunnable(this::linger));
        Flux<Integer> work = Flux.just(1).concatWith(committed.thenReturn(2));

        assertListenerMisses(() -> applications
                .here
                .getBean(Prices.class)
                .changeMany("tea", work)
                .next()
                .block(SOON));
    }

    @Test
    void anEvictingMethodCanWaitForTheListenersOfItsEvent() {
        BlockingQueue<String> reads = applications.there.getBean(Listener.class).reads;
        loadThere();

        applications.here.getBean(Prices.class).change("tea", () -> {
            applications.here.publishEvent(new Changed("tea"));
            CachingApplications.await(() -> !reads.isEmpty());
        });
        applications.flush();

        assertThat(reads.poll()).isEqualTo("hit");
    }

    @Test
    void anEventFollowsTheRepeatedEvictionOfAVoidMethodInAReactiveTransaction() throws InterruptedException {
        Mono<Void> work = Mono.fromRunnable(() -> {
                    applications.here.getBean(Prices.class).change("tea", () -> {});
                    applications.flush();
                    loadThere(); // a load of the row as it is before the commit
                })
                .then(publish("tea"))
                .then(Mono.deferContextual(context -> {
                    Objects.requireNonNull(Transactions.current(context)).addEvent(() -> linger());
                    return Mono.empty();
                }));

        assertListenerMisses(() -> inReactiveTransaction(work).block(SOON));
    }

    /** Not a put, which is dropped if it answers an earlier miss of the listener. */
    private void loadThere() {
        cache(applications.there).get("tea", () -> 100);
    }

    private Mono<Void> inReactiveTransaction(Mono<Void> work) {
        return applications.here.getBean(TransactionalOperator.class).transactional(work);
    }

    private Mono<Void> publish(String item) {
        return new TransactionalEventPublisher(applications.here).publishEvent(new Changed(item));
    }

    private void publishAndLinger(String item) {
        applications.here.publishEvent(new Changed(item));
        linger();
    }

    /** Takes two round trips, in which an event that has been sent reaches its listener. */
    private void linger() {
        for (int i = 0; i < 2; i++) {
            applications.flush();
            String marker = "reply " + i;
            cache(applications.here).putIfAbsent(marker, 0);
            cache(applications.there).evict(marker);
            CachingApplications.await(() -> cache(applications.here).get(marker) == null);
        }
    }

    record Changed(String item) {}

    static class Prices {
        @CacheEvict(cacheNames = "prices", key = "#p0")
        public void change(String item, Runnable work) {
            work.run();
        }

        @CacheEvict(cacheNames = "prices", key = "#p0", beforeInvocation = true)
        public void changeAfterEviction(String item, Runnable work) {
            work.run();
        }

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public Mono<Void> change(String item, Mono<Void> work) {
            return work;
        }

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public Flux<Integer> changeMany(String item, Flux<Integer> work) {
            return work;
        }
    }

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
    @Import({Listener.class, Prices.class})
    static class App {
        @Bean
        TransactionalOperator transactions() {
            return TransactionalOperator.create(
                    new R2dbcTransactionManager(ConnectionFactories.get("r2dbc:h2:mem:///events")));
        }

        @Bean
        SharedEvent<Changed> changed() {
            return new SharedEvent<>("changed", new ParameterizedTypeReference<Changed>() {});
        }
    }
}
