package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.test.GrapevineCluster;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A sign-up inserts a user and enqueues a welcome in one R2DBC transaction. Every fourth is rolled back. */
@Tag("ci")
@Tag("real-time")
class TransactionalJobsTest {

    private static final Duration SOON = Duration.ofSeconds(20);
    private static final List<String> COMMITTED = List.of("found 1", "found 2", "found 3", "found 5");

    @Nested
    @SpringBootTest(classes = App.class)
    @GrapevineCluster(members = 2)
    class OnLoopback {

        @Autowired
        Users users;

        @Autowired
        WorkQueue<Integer> welcomes;

        @Test
        void onlyTheJobsOfCommittedTransactionsRunAndEachFindsItsRow() {
            signUps(users, Mono.delay(Duration.ofMillis(50))).block(SOON);

            Flux.interval(Duration.ofMillis(5))
                    .takeUntil(tick ->
                            welcomes.stats().waiting() == 0 && users.welcomed().size() >= COMMITTED.size())
                    .blockLast(SOON);
            assertThat(users.welcomed()).containsExactlyInAnyOrderElementsOf(COMMITTED);
        }

        @Test
        void aPreparedJobFollowsTheTransactionThatEnqueuesIt(@Autowired R2dbcTransactionManager manager) {
            JobOptions tomorrow = JobOptions.defaults().withDelay(Duration.ofDays(1));
            PreparedJob job = welcomes.prepare(102, tomorrow).block(SOON);
            TransactionalOperator transaction = TransactionalOperator.create(manager);

            transaction
                    .transactional(job.enqueue().then(Mono.error(new ArithmeticException())))
                    .onErrorComplete(ArithmeticException.class)
                    .block(SOON);
            assertThat(welcomes.cancel(job.id()).block(SOON)).isFalse();

            for (Mono<String> enqueue : List.of(transaction.transactional(job.enqueue()), job.enqueue())) {
                assertThat(enqueue.flatMap(welcomes::cancel).block(SOON)).isTrue();
            }
        }

        @Test
        void aJobIsWithdrawnOnlyIfTheTransactionCommits() {
            JobOptions tomorrow = JobOptions.defaults().withDelay(Duration.ofDays(1));
            String kept = welcomes.enqueue(100, tomorrow).block(SOON);
            String withdrawn = welcomes.enqueue(101, tomorrow).block(SOON);

            users.withdraw(kept, Mono.error(new IllegalStateException("Declined")))
                    .onErrorComplete()
                    .then(users.withdraw(withdrawn, Mono.empty()))
                    .block(SOON);

            assertThat(welcomes.cancel(kept).block(SOON)).isTrue();
            assertThat(welcomes.cancel(withdrawn).block(SOON)).isFalse();
        }
    }

    @Nested
    @SpringBootTest(classes = App.class)
    @GrapevineCluster(members = 2, simulated = true)
    class Simulated {

        @Test
        void aQueueBeanOfASimulatedNodeIsTransactionalToo(@Autowired Users users, @Autowired SimulatedCluster cluster) {
            cluster.await(signUps(users, Mono.delay(Duration.ofSeconds(1), cluster.scheduler())), SOON);
            cluster.advance(Duration.ofSeconds(5));

            assertThat(users.welcomed()).containsExactlyInAnyOrderElementsOf(COMMITTED);
        }
    }

    private static Mono<Void> signUps(Users users, Mono<?> payment) {
        return Flux.range(0, 6)
                .concatMap(id -> users.signUp(id, payment).onErrorComplete(ArithmeticException.class))
                .then();
    }

    static class Users {
        private final DatabaseClient sql;
        private final WorkQueue<Integer> welcomes;
        private final List<String> welcomed = new CopyOnWriteArrayList<>();

        Users(ConnectionFactory database, WorkQueue<Integer> welcomes) {
            this.sql = DatabaseClient.create(database);
            this.welcomes = welcomes;
            sql.sql("create table users (id int primary key)").then().block(SOON);
        }

        @Transactional
        public Mono<Void> signUp(int id, Mono<?> payment) {
            return sql.sql("insert into users values (" + id + ")")
                    .then()
                    .then(welcomes.enqueue(id))
                    .then(payment)
                    .then(id % 4 == 0 ? Mono.error(new ArithmeticException("Card declined")) : Mono.empty());
        }

        @Transactional
        public Mono<Void> withdraw(String id, Mono<Void> rest) {
            return welcomes.cancel(id).then(rest);
        }

        @GrapevineWorker("welcomes")
        public Mono<?> welcome(int id) {
            return sql.sql("select id from users where id = " + id)
                    .fetch()
                    .all()
                    .count()
                    .doOnNext(rows -> welcomed.add((rows > 0 ? "found " : "missed ") + id));
        }

        public List<String> welcomed() {
            return welcomed;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableTransactionManagement
    @Import(Users.class)
    static class App {

        @Bean
        ConnectionFactory database() {
            return ConnectionFactories.get("r2dbc:h2:mem:///" + UUID.randomUUID() + "?options=DB_CLOSE_DELAY=-1");
        }

        @Bean
        R2dbcTransactionManager transactions(ConnectionFactory database) {
            return new R2dbcTransactionManager(database);
        }

        @Bean
        WorkQueue<Integer> welcomes(Grapevine grapevine, GrapevineJson json) {
            return grapevine.queue("welcomes", json.codec(Integer.class));
        }
    }
}
