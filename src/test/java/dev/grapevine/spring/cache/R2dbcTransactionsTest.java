package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.await;
import static dev.grapevine.spring.cache.CachingApplications.cache;
import static dev.grapevine.spring.cache.CachingApplications.count;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.spring.event.SharedEvent;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheConfig;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Evictions and events in R2DBC transactions on H2, which stay open until the test ends them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
@Tag("real-time")
class R2dbcTransactionsTest {

    private static final ConnectionFactory DATABASE =
            ConnectionFactories.get("r2dbc:h2:mem:///prices?options=DB_CLOSE_DELAY=-1");
    private static final DatabaseClient SQL = DatabaseClient.create(DATABASE);

    private CachingApplications applications;
    private Prices here;
    private Prices there;

    /** Which of the two advices is the outer one is up to the application. */
    Class<?> adviceOrder() {
        return CacheOutside.class;
    }

    @BeforeAll
    void start() {
        SQL.sql("create table if not exists price (item varchar primary key, cents int)")
                .then()
                .block(SOON);
        applications = new CachingApplications(App.class, adviceOrder());
        here = applications.here.getBean(Prices.class);
        there = applications.there.getBean(Prices.class);
    }

    @BeforeEach
    void reset() {
        write(100).block(SOON);
        cache(applications.here).evict("tea");
        applications.flush();
    }

    @AfterAll
    void stop() {
        applications.close();
    }

    private static Mono<Void> write(int cents) {
        return SQL.sql("merge into price values ('tea', $1)").bind(0, cents).then();
    }

    enum Demarcation {
        ANNOTATION,
        OPERATOR
    }

    @SuppressWarnings("ImmutableEnumChecker")
    enum Change {
        EVICT(prices -> prices.evict("tea")),
        EVICT_FLUX(prices -> prices.evictFlux("tea").then()),
        EVICT_ALL(Prices::evictAll),
        PUT(prices -> prices.put("tea").then()),
        EVICT_BEFORE(prices -> prices.evictBefore("tea")),
        VOID_METHOD(prices -> write(200).then(Mono.fromRunnable(() -> prices.evictNow("tea")))),
        BY_HAND(prices -> write(200).then(Mono.fromRunnable(() -> prices.evictByHand("tea"))));

        final Function<Prices, Mono<Void>> apply;

        Change(Function<Prices, Mono<Void>> apply) {
            this.apply = apply;
        }
    }

    /** A transaction that has done its work and waits for its end. */
    private final class Open {
        private final CompletableFuture<Void> end = new CompletableFuture<>();
        private final CompletableFuture<Void> done;

        Open(Demarcation demarcation, Mono<Void> work) {
            CompletableFuture<Void> worked = new CompletableFuture<>();
            Mono<Void> all = work.doOnSuccess(worked::complete).then(Mono.fromFuture(end));
            Mono<Void> transaction = demarcation == Demarcation.ANNOTATION
                    ? here.inTransaction(all)
                    : TransactionalOperator.create(applications.here.getBean(R2dbcTransactionManager.class))
                            .transactional(all);
            done = transaction.onErrorComplete(IllegalStateException.class).toFuture();
            assertThat(worked).succeedsWithin(SOON);
        }

        void commit() {
            end.complete(null);
            assertThat(done).succeedsWithin(SOON);
        }

        void rollBack() {
            end.completeExceptionally(new IllegalStateException());
            assertThat(done).succeedsWithin(SOON);
        }
    }

    static Stream<Arguments> changes() {
        return Stream.of(Demarcation.values())
                .flatMap(demarcation -> Stream.of(Change.values()).map(change -> Arguments.of(demarcation, change)));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void whatWasReadDuringTheTransactionIsEvictedAtItsCommit(Demarcation demarcation, Change change) {
        Open transaction = new Open(demarcation, change.apply.apply(here));
        applications.flush();
        assertThat(there.find("tea").block(SOON)).isEqualTo(100);
        here.find("tea").block(SOON);

        transaction.commit();

        assertThat(here.find("tea").block(SOON)).isEqualTo(200);
        await(() -> cache(applications.there).get("tea") == null);
        assertThat(there.find("tea").block(SOON)).isEqualTo(200);
    }

    @ParameterizedTest
    @EnumSource(names = {"EVICT", "EVICT_FLUX", "EVICT_ALL", "PUT"})
    void aRollbackEvictsEverywhereAndLeavesNoUncommittedValue(Change change) {
        there.find("tea").block(SOON);
        Mono<Void> work = change.apply
                .apply(here)
                .then(Mono.defer(() -> here.find("tea")))
                .then();
        new Open(Demarcation.OPERATOR, work).rollBack();

        await(() -> cache(applications.there).get("tea") == null);
        assertThat(here.find("tea").block(SOON)).isEqualTo(100);
    }

    @ParameterizedTest
    @EnumSource(
            value = Propagation.class,
            names = {"REQUIRES_NEW", "NOT_SUPPORTED"})
    void aMethodThatSuspendsTheCallersTransactionEvictsWithoutWaitingForIt(Propagation propagation) {
        there.find("tea").block(SOON);
        Open outer = new Open(
                Demarcation.ANNOTATION,
                propagation == Propagation.REQUIRES_NEW ? here.putInNew("tea").then() : here.evictOutside("tea"));
        applications.flush();
        Integer whileOpen = there.find("tea").block(SOON);
        outer.rollBack();
        applications.flush();

        assertThat(whileOpen).isEqualTo(200);
        assertThat(here.find("tea").block(SOON)).isEqualTo(200);
    }

    @Test
    void aMonoThatCompletesOnAnotherThreadEvictsAtTheCommitOfABlockingTransaction() {
        new TransactionTemplate(new SpringCachesTest.NoDatabase()).executeWithoutResult(status -> {
            here.evictFlux("tea").subscribeOn(Schedulers.boundedElastic()).blockLast(SOON);
            CompletableFuture.runAsync(applications::flush).join();
            there.find("tea").block(SOON);
        });
        await(() -> cache(applications.there).get("tea") == null);
    }

    @Test
    void aPutThatIsRolledBackToASavepointIsNotKept() {
        TransactionalOperator nested = TransactionalOperator.create(
                applications.here.getBean(R2dbcTransactionManager.class),
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NESTED));
        Mono<Void> failing = here.put("tea").then(Mono.error(new IllegalStateException()));
        new Open(Demarcation.OPERATOR, nested.transactional(failing).onErrorComplete()).commit();
        assertThat(here.find("tea").block(SOON)).isEqualTo(100);
    }

    @Test
    void aPutThatIsCommittedStaysWithItsWriter() {
        new Open(Demarcation.ANNOTATION, here.put("tea").then()).commit();
        assertThat(cache(applications.here).get("tea", Integer.class)).isEqualTo(200);
    }

    @Test
    void aTransactionOfItsOwnEvictsOnceWhileAnUnrelatedOneIsOpen() {
        Open unrelated = new Open(Demarcation.ANNOTATION, Mono.empty());
        there.find("tea").block(SOON);
        here.evict("tea").block(SOON);
        await(() -> cache(applications.there).get("tea") == null);
        there.find("tea").block(SOON);

        unrelated.commit();
        applications.flush();

        assertThat(cache(applications.there).get("tea", Integer.class)).isEqualTo(200);
        assertThat(count(applications.here, Event.FAILED)).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void remoteTransactionalListenersRunOnlyForCommittedWork(Demarcation demarcation) {
        Listeners listeners = applications.there.getBean(Listeners.class);
        listeners.calls().clear();
        TransactionalEventPublisher publisher = new TransactionalEventPublisher(applications.here);
        Mono<Void> plain = Mono.fromRunnable(() -> applications.here.publishEvent(new Changed("plain")));

        new Open(demarcation, publisher.publishEvent(new Changed("rolled back")).then(plain)).rollBack();
        new Open(demarcation, publisher.publishEvent(new Changed("committed")).then(plain)).commit();

        await(() -> listeners.calls().contains("after commit: committed"));
        assertThat(new ArrayList<>(listeners.calls()))
                .containsExactly("plain", "plain", "committed", "after commit: committed");
    }

    @Test
    void anEventThatIsRolledBackToASavepointIsNotSent() {
        List<String> remote = applications.there.getBean(Listeners.class).calls();
        TransactionalOperator nested = TransactionalOperator.create(
                applications.here.getBean(R2dbcTransactionManager.class),
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NESTED));
        Mono<Void> failing = new TransactionalEventPublisher(applications.here)
                .publishEvent(new Changed("nested"))
                .then(Mono.error(new IllegalStateException()));

        Mono<Void> later = new TransactionalEventPublisher(applications.here).publishEvent(new Changed("later"));

        new Open(
                        Demarcation.OPERATOR,
                        nested.transactional(failing).onErrorComplete().then(later))
                .commit();

        await(() -> remote.contains("after commit: later"));
        assertThat(remote).doesNotContain("nested", "after commit: nested");
    }

    record Changed(String what) {}

    static class Listeners {
        private final List<String> calls = new CopyOnWriteArrayList<>();

        List<String> calls() {
            return calls;
        }

        @EventListener
        void on(Changed event) {
            calls.add(event.what());
        }

        @TransactionalEventListener
        void afterCommit(Changed event) {
            calls.add("after commit: " + event.what());
        }
    }

    @CacheConfig(cacheNames = "prices")
    static class Prices {
        private final CacheManager manager;

        Prices(CacheManager manager) {
            this.manager = manager;
        }

        @Transactional
        public Mono<Void> inTransaction(Mono<Void> work) {
            return work;
        }

        @Cacheable
        public Mono<Integer> find(String item) {
            return SQL.sql("select cents from price where item = $1")
                    .bind(0, item)
                    .mapValue(Integer.class)
                    .one();
        }

        @Transactional
        @CacheEvict
        public Mono<Void> evict(String item) {
            return write(200);
        }

        @CacheEvict
        public Flux<Void> evictFlux(String item) {
            return write(200).flux();
        }

        @CacheEvict(allEntries = true)
        public Mono<Void> evictAll() {
            return write(200);
        }

        @Transactional
        @CacheEvict(beforeInvocation = true)
        public Mono<Void> evictBefore(String item) {
            return write(200);
        }

        @Transactional
        @CachePut
        public Mono<Integer> put(String item) {
            return write(200).thenReturn(200);
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @CachePut
        public Mono<Integer> putInNew(String item) {
            return write(200).thenReturn(200);
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        @CacheEvict
        public Mono<Void> evictOutside(String item) {
            return write(200);
        }

        @CacheEvict
        public void evictNow(String item) {}

        public void evictByHand(String item) {
            manager.getCache("prices").evict(item);
        }
    }

    @EnableCaching(order = 1)
    @EnableTransactionManagement(order = 2)
    static class CacheOutside {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Prices.class, Listeners.class})
    static class App {
        @Bean
        R2dbcTransactionManager transactions() {
            return new R2dbcTransactionManager(DATABASE);
        }

        @Bean
        CacheManager cacheManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setAsyncCacheMode(true);
            return manager;
        }

        @Bean
        SharedEvent<Changed> changed() {
            return new SharedEvent<>("changed", new ParameterizedTypeReference<Changed>() {});
        }
    }
}
