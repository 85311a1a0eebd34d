package dev.grapevine.spring.hibernate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.hibernate.Catalog.Account;
import dev.grapevine.spring.hibernate.Catalog.Product;
import dev.grapevine.spring.hibernate.Catalog.Rate;
import dev.grapevine.spring.hibernate.Catalog.Review;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.test.LoopbackCluster;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.StatelessSession;
import org.hibernate.cfg.Configuration;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import reactor.core.scheduler.Schedulers;

/** Three session factories on one database. */
@NullMarked
@Tag("ci")
@Tag("real-time")
@SuppressWarnings("UnnecessaryLambda") // as constants, the reads are short enough for one-line assertions
class HibernateCacheTest {

    private static final String URL = "jdbc:h2:mem:HibernateCacheTest";
    private static final Duration WAIT = Duration.ofMillis(250);
    private static final Duration LAG = Duration.ofSeconds(1);
    private static final Function<Session, Object> PRICE = session -> session.find(Product.class, 1L).price;
    private static final Function<Session, Object> TAGS = session -> Set.copyOf(session.find(Product.class, 1L).tags);
    private static final Function<Session, Object> RATE = session -> session.find(Rate.class, Rate.ID).price;
    private static final Function<Session, Object> PRICES = session ->
            session.createSelectionQuery("from Product order by id", Product.class).setCacheable(true).list().stream()
                    .map(product -> product.price)
                    .toList();

    private static final List<SessionFactory> FACTORIES = new ArrayList<>();
    private static final List<ChangeTracker> TRACKERS = new ArrayList<>();
    private static LoopbackCluster cluster;
    private static SessionFactory writer;
    private static SessionFactory reader;

    @BeforeAll
    static void start() {
        cluster = LoopbackCluster.start(3);
        for (int member = 0; member < 3; member++) {
            FACTORIES.add(open(cluster.node(member), member == 0 ? "create" : "none"));
        }
        writer = FACTORIES.get(0);
        reader = FACTORIES.get(1);
    }

    private static SessionFactory open(Grapevine node, String schema) {
        SharedCaches caches = new SharedCaches(node, Schedulers.boundedElastic());
        ChangeTracker tracker = new ChangeTracker(node, caches, WAIT, LAG, Schedulers.parallel());
        tracker.writers.ruleOutPredecessors(); // as in a Spring test
        TRACKERS.add(tracker);
        CacheLease lease = new CacheLease(new ManagedNode(node), caches, tracker, true, false);
        var properties = new GrapevineHibernateProperties(
                true, 10_000, Duration.ofHours(1), LAG, true, Map.of("products", 100L), Map.of());
        Configuration configuration = new Configuration()
                .addAnnotatedClasses(Product.class, Rate.class, Review.class, Account.class)
                .setProperty("hibernate.connection.url", URL)
                .setProperty("hibernate.hbm2ddl.auto", schema)
                .setProperty("hibernate.generate_statistics", true)
                .setProperty("hibernate.cache.use_query_cache", true);
        HibernateCache cache = new HibernateCache(tracker, lease, properties);
        configuration.getProperties().put("hibernate.cache.region.factory_class", new GrapevineRegionFactory(cache));
        SessionFactory factory = configuration.buildSessionFactory();
        lease.serve().block();
        return factory;
    }

    @AfterAll
    static void stop() {
        FACTORIES.forEach(SessionFactory::close);
        cluster.close();
    }

    @BeforeEach
    void fill() {
        writer.inTransaction(session -> {
            List.of("Product", "Rate", "Review").forEach(entity -> session.createMutationQuery("delete " + entity)
                    .executeUpdate());
            session.persist(new Product(1, 10));
            session.persist(new Rate());
        });
    }

    private static boolean isCached(SessionFactory factory, Function<Session, Object> read) {
        long statements = factory.getStatistics().getPrepareStatementCount();
        factory.fromTransaction(read);
        return factory.getStatistics().getPrepareStatementCount() == statements;
    }

    private static void cacheEverywhere(Function<Session, Object> read) {
        FACTORIES.forEach(factory -> Await.until("a read without a statement", () -> isCached(factory, read)));
    }

    private static void assertEverywhere(Function<Session, Object> read, Object expected) {
        for (int member = 2; member >= 0; member--) {
            assertThat(FACTORIES.get(member).fromTransaction(read))
                    .as("member %d", member)
                    .isEqualTo(expected);
        }
    }

    private static void assertChanges(Function<Session, Object> read, Consumer<Session> write, Object expected) {
        cacheEverywhere(read);
        writer.inTransaction(write);
        assertEverywhere(read, expected);
    }

    private static Function<Session, Object> idOf(String code) {
        return session ->
                session.bySimpleNaturalId(Product.class).loadOptional(code).map(product -> product.id);
    }

    @Test
    void everyCommitIsReadOnEveryMemberAtOnce() {
        for (int round = 1; round <= 200; round++) {
            int price = round;
            assertChanges(PRICE, session -> session.find(Product.class, 1L).price = price, price);
        }
    }

    @Test
    void theWriterKeepsTheCommittedState() {
        Await.until("a hit after an update", () -> {
            writer.inTransaction(session -> session.find(Product.class, 1L).price++);
            return isCached(writer, PRICE);
        });
    }

    @Test
    void aChangeLeavesOtherEntitiesCached() {
        writer.inTransaction(session -> session.persist(new Product(2, 20)));

        Await.until("a hit after another entity's update", () -> {
            reader.fromTransaction(PRICE);
            writer.inTransaction(session -> session.find(Product.class, 2L).price++);
            return isCached(reader, PRICE);
        });
    }

    @Test
    void aNonstrictEntityWithACompositeIdIsInvalidated() {
        assertChanges(RATE, session -> session.find(Rate.class, Rate.ID).price = 7, 7);
    }

    @Test
    void aCollectionIsInvalidated() {
        assertChanges(TAGS, session -> session.find(Product.class, 1L).tags.add("new"), Set.of("new"));
        assertChanges(TAGS, session -> session.find(Product.class, 1L).tags.clear(), Set.of());
    }

    @Test
    void aNaturalIdFollowsItsEntity() {
        assertChanges(idOf("p1"), session -> session.find(Product.class, 1L).code = "tea", Optional.empty());
        Product successor = new Product(2, 20);
        successor.code = "tea";
        assertChanges(
                idOf("tea"),
                session -> {
                    session.remove(session.find(Product.class, 1L));
                    session.flush();
                    session.persist(successor);
                },
                Optional.of(2L));
    }

    @Test
    void aQuerySeesInsertsUpdatesAndDeletes() {
        assertChanges(PRICES, session -> session.persist(new Product(2, 20)), List.of(10, 20));
        assertChanges(PRICES, session -> session.find(Product.class, 2L).price = 21, List.of(10, 21));
        assertChanges(PRICES, session -> session.remove(session.find(Product.class, 1L)), List.of(21));
    }

    @Test
    void bulkAndNativeUpdatesInvalidateTheirEntities() {
        assertChanges(
                PRICE,
                session -> session.createMutationQuery("update Product set price = 11")
                        .executeUpdate(),
                11);
        assertChanges(
                PRICE,
                session -> session.createNativeMutationQuery("update product set price = 12")
                        .executeUpdate(),
                12);
    }

    @Test
    void aBulkUpdateOverridesAnEarlierUpdateOfItsTransaction() {
        assertChanges(
                PRICE,
                session -> {
                    session.find(Product.class, 1L).price = 11;
                    session.createMutationQuery("update Product set price = 12").executeUpdate();
                    session.clear();
                    assertThat(PRICE.apply(session)).isEqualTo(12);
                },
                12);
    }

    @Test
    void aStatelessSessionInvalidatesWithAndWithoutATransaction() {
        cacheEverywhere(PRICE);
        writer.inStatelessTransaction(session -> session.update(new Product(1, 11)));
        assertEverywhere(PRICE, 11);

        cacheEverywhere(PRICE);
        writer.inStatelessSession(session -> {
            session.doWork(connection -> connection.setAutoCommit(true));
            session.update(new Product(1, 12));
            assertEverywhere(PRICE, 12);
            session.doWork(connection -> connection.setAutoCommit(false));
        });
    }

    @Test
    void anEvictionAfterAChangeInJdbcReachesEveryMember() {
        cacheEverywhere(PRICE);
        writer.inTransaction(session ->
                session.doWork(connection -> connection.createStatement().execute("update product set price = 11")));

        writer.getCache().evict(Product.class, 1L);

        assertEverywhere(PRICE, 11);
    }

    /** Runs a change on a connection of its own, and lets the others cache the old state before it commits. */
    private static void inSpringTransaction(Consumer<Connection> change) throws SQLException {
        TransactionSynchronizationManager.initSynchronization();
        try (Connection connection = DriverManager.getConnection(URL)) {
            connection.setAutoCommit(false);
            change.accept(connection);
            cacheEverywhere(PRICE);
            TransactionSynchronizationUtils.triggerBeforeCommit(false);
            connection.commit();
            assertEverywhere(PRICE, 11);
            TransactionSynchronizationUtils.triggerAfterCompletion(TransactionSynchronization.STATUS_COMMITTED);
        } finally {
            TransactionSynchronizationManager.clearSynchronization();
        }
    }

    @Test
    void aStatelessSessionOnSpringsConnectionInvalidatesAtSpringsCommit() throws SQLException {
        inSpringTransaction(connection -> {
            try (StatelessSession session = writer.openStatelessSession(connection)) {
                session.update(new Product(1, 11));
            }
        });

        assertEverywhere(PRICE, 11);
    }

    @Test
    void anEvictionInSpringsTransactionIsRepeatedAtItsCommit() throws SQLException {
        inSpringTransaction(connection -> {
            assertThatNoException()
                    .isThrownBy(() -> connection.createStatement().execute("update product set price = 11"));
            writer.getCache().evict(Rate.class);
            writer.getCache().evict(Product.class, 1L);
        });

        assertEverywhere(PRICE, 11);
    }

    @Test
    void anInterruptedThreadOfADrainedMemberWaitsForItsCommits() {
        Grapevine node = Grapevine.builder(cluster.node(0).cluster())
                .bind("127.0.0.1:0")
                .seeds(cluster.node(0).self().address().toString())
                .build();
        try (node;
                SessionFactory stopping = open(node, "none")) {
            node.start().then(node.ready()).block(Await.PATIENCE);
            cacheEverywhere(PRICE);
            node.drain().block(Await.PATIENCE);
            for (int round = 1; round <= 100; round++) {
                int price = round;
                cacheEverywhere(PRICE);

                stopping.inTransaction(session -> {
                    session.find(Product.class, 1L).price = price;
                    session.flush();
                    Thread.currentThread().interrupt();
                });

                assertThat(Thread.interrupted()).isTrue();
                assertEverywhere(PRICE, price);
            }
        }
    }

    @Test
    void aLoadThatBeganBeforeACommitIsNotCached() {
        cacheEverywhere(RATE);
        reader.getCache().evictAll();

        reader.inTransaction(session -> {
            session.doWork(connection -> connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE));
            session.createNativeQuery("select count(*) from product", Long.class)
                    .getSingleResult();
            writer.inTransaction(other -> other.find(Product.class, 1L).price = 11);
            assertThat(PRICE.apply(session)).as("the snapshot").isEqualTo(10);
            assertThat(PRICES.apply(session)).isEqualTo(List.of(10));
            session.doWork(connection -> connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED));
        });

        assertEverywhere(PRICES, List.of(11));
        assertEverywhere(PRICE, 11);
    }

    @Test
    void theEarlierOfTwoOverlappingWritersDoesNotKeepItsValue() {
        cacheEverywhere(PRICE);

        writer.inTransaction(session -> {
            // Runs after the database's commit, and before the cache is updated.
            session.unwrap(SharedSessionContractImplementor.class)
                    .getTransactionCompletionCallbacks()
                    .registerCallback(
                            (success, any) -> reader.inTransaction(other -> other.find(Product.class, 1L).price = 12));
            session.find(Product.class, 1L).price = 11;
        });

        assertEverywhere(PRICE, 12);
    }

    @Test
    void uncommittedStateIsNeverReadAndARollbackLeavesNothingBehind() {
        cacheEverywhere(PRICES);
        Review review = new Review();
        Function<Session, Object> state = session -> List.of(
                PRICE.apply(session),
                PRICES.apply(session),
                TAGS.apply(session),
                idOf("p2").apply(session),
                session.find(Product.class, 2L) != null,
                session.find(Review.class, review.id) != null);
        List<Object> before = List.of(10, List.of(10), Set.of(), Optional.empty(), false, false);

        try (Session session = writer.openSession()) {
            session.beginTransaction();
            session.persist(review);
            session.persist(new Product(2, 20));
            session.find(Product.class, 1L).price = 11;
            session.find(Product.class, 1L).tags.add("new");
            session.flush();
            session.clear();
            assertThat(state.apply(session))
                    .isEqualTo(List.of(11, List.of(11, 20), Set.of("new"), Optional.of(2L), true, true));
            assertEverywhere(state, before);
            session.getTransaction().rollback();
        }

        assertEverywhere(state, before);
    }

    @Test
    void aRollbackDiscardsWhatWasLoadedAfterAChangeInJdbc() {
        cacheEverywhere(RATE);
        writer.getCache().evictAll();

        try (Session session = writer.openSession()) {
            session.beginTransaction();
            session.doWork(connection -> connection.createStatement().execute("update product set price = 11"));
            assertThat(PRICE.apply(session)).isEqualTo(11);
            session.getTransaction().rollback();
        }

        assertEverywhere(PRICE, 10);
    }

    @Test
    void aTransactionBeyondTheSlotLimitInvalidatesItsRolesAndTheRegionStaysBounded() {
        int last = 2 * CacheTransaction.MAX_SLOTS;
        writer.inTransaction(session -> {
            for (int id = 2; id <= last; id++) {
                session.persist(new Product(id, 10));
            }
        });
        assertThat(LongStream.rangeClosed(1, last)
                        .filter(id -> writer.getCache().contains(Product.class, id))
                        .count())
                .isLessThanOrEqualTo(100);

        assertChanges(
                session -> session.find(Product.class, (long) last).price,
                session -> session.createSelectionQuery("from Product order by id", Product.class)
                        .list()
                        .forEach(product -> product.price = 11),
                11);
    }

    /** Reads on all members after the database has committed, and before the cache learns of it. */
    private static void readAtCommit(Object session, Function<Session, Object> read, List<Object> results) {
        ((SharedSessionContractImplementor) session)
                .getTransactionCompletionCallbacks()
                .registerCallback(
                        (success, any) -> FACTORIES.forEach(factory -> results.add(factory.fromTransaction(read))));
    }

    @Test
    void noMemberServesTheOldStateOnceTheDatabaseHasCommitted() {
        Function<Session, Object> state = session -> List.of(PRICES.apply(session), TAGS.apply(session));
        cacheEverywhere(state);
        List<Object> results = new ArrayList<>();

        writer.inTransaction(session -> {
            readAtCommit(session, state, results);
            session.find(Product.class, 1L).price = 11;
            session.find(Product.class, 1L).tags.add("new");
        });

        assertThat(results).hasSize(3).containsOnly(List.of(List.of(11), Set.of("new")));
    }

    @Test
    void aStatelessSessionLocksBeforeItsCommit() {
        cacheEverywhere(PRICE);
        List<Object> results = new ArrayList<>();

        writer.inStatelessTransaction(session -> {
            readAtCommit(session, PRICE, results);
            session.update(new Product(1, 11));
        });

        assertThat(results).containsExactly(11, 11, 11);
    }

    /** Each wait for the other members takes a lock and releases it. */
    private static long roundTrips(Consumer<Session> work) {
        long before = TRACKERS.get(0).slots.ownLocks(System.nanoTime()).number();
        writer.inSession(session -> {
            session.beginTransaction();
            work.accept(session);
        });
        return (TRACKERS.get(0).slots.ownLocks(System.nanoTime()).number() - before) / 2;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionWithManyNaturalIdsWaitsOnce(boolean commits) {
        long roundTrips = roundTrips(session -> {
            session.find(Product.class, 1L).price = 11;
            LongStream.range(2, 502).forEach(id -> session.persist(new Product(id, 10)));
            session.flush();
            if (commits) {
                session.getTransaction().commit();
            } else {
                session.getTransaction().rollback();
            }
        });

        assertThat(roundTrips).isOne();
    }

    @Test
    void aNonstrictInsertIsNotCached() {
        writer.inTransaction(session -> session.remove(session.find(Rate.class, Rate.ID)));
        cacheEverywhere(PRICE);

        writer.inTransaction(session -> session.persist(new Rate()));

        assertThat(writer.getCache().contains(Rate.class, Rate.ID)).isFalse();
    }

    /** Reads as on a replica that lacks the last commit, which an uncommitted statement undoes. */
    private static Object readOnReplica(SessionFactory factory, String undo, Function<Session, Object> read) {
        return factory.fromTransaction(session -> {
            session.setDefaultReadOnly(true);
            session.doWork(connection -> connection.createStatement().execute(undo));
            Object result = read.apply(session);
            session.doWork(Connection::rollback);
            return result;
        });
    }

    @Test
    void aLoadFromALaggingReplicaIsHiddenFromWritersAndExpires() {
        for (Function<Session, Object> read : List.of(PRICE, PRICES)) {
            cacheEverywhere(read);
            writer.inTransaction(session -> session.find(Product.class, 1L).price++);
            Object committed = writer.fromTransaction(read);
            for (int repeat = 0; repeat < 10; repeat++) { // outlasts the commit's lock
                FACTORIES.forEach(factory -> readOnReplica(factory, "update product set price = 0", read));
            }

            assertThat(reader.fromTransaction(read)).isEqualTo(committed);
            Await.until("the committed state", () -> readOnReplica(FACTORIES.get(2), "select 1", read)
                    .equals(committed));
        }
    }

    @Test
    void aLoadNeverReplacesANewerVersionEvenAfterTheLag() {
        Function<Session, Object> balance = session -> session.find(Account.class, 0L).balance;
        writer.inTransaction(session -> session.persist(new Account()));
        writer.inTransaction(session -> session.find(Account.class, 0L).balance = 5);
        long committed = System.nanoTime();
        Await.until(
                "a hit after the lag",
                () -> System.nanoTime() - committed > LAG.toNanos() * 3 / 2 && isCached(writer, balance));

        readOnReplica(writer, "update account set balance = 0, version = 0", session -> session.createSelectionQuery(
                        "from Account", Account.class)
                .list());

        assertEverywhere(balance, 5);
    }

    @Test
    void aLoadFromAReplicaOutsideATransactionIsHiddenFromWriters() throws SQLException {
        cacheEverywhere(RATE);
        writer.inTransaction(session -> session.find(Rate.class, Rate.ID).price = 7);

        try (Connection replica = DriverManager.getConnection(URL);
                Session view = writer.withOptions().connection(replica).openSession()) {
            replica.setAutoCommit(false);
            replica.createStatement().execute("update rate set price = 0");
            assertThat(RATE.apply(view)).isEqualTo(0);
            replica.rollback();
        }

        assertEverywhere(RATE, 7);
    }
}
