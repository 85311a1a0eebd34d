package dev.grapevine.spring.handler;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.request.Answer;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Responders that return a {@code Flux}, with a real database. */
@SpringJUnitConfig
@DirtiesContext
@TestPropertySource(properties = {"grapevine.cluster=transactional", "grapevine.bind=127.0.0.1:0"})
@Tag("real-time")
class TransactionalResponderTest {

    private static final ConnectionFactory DATABASE =
            ConnectionFactories.get("r2dbc:h2:mem:///responders?options=DB_CLOSE_DELAY=-1");
    private static final DatabaseClient SQL = DatabaseClient.create(DATABASE);

    @Autowired
    private Grapevine grapevine;

    @Autowired
    private GrapevineJson json;

    @BeforeEach
    void createTable() {
        SQL.sql("drop table if exists orders")
                .then()
                .then(SQL.sql("create table orders (item varchar primary key)").then())
                .block(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"transactional", "delegating"})
    void aReplyMeansThatTheWholeFluxWasCommitted(String name) {
        assertThat(service(name).request("tea jam").block(PATIENCE)).isEqualTo("tea");
        assertThat(rows()).containsExactly("jam", "tea");

        assertThat(service(name).requestAll("oil").map(Answer::value).blockLast(PATIENCE))
                .isEqualTo("oil");
        assertThat(rows()).containsExactly("jam", "oil", "tea");
    }

    @Test
    void aRollbackAfterTheFirstElementFailsTheRequest() {
        StepVerifier.create(service("transactional").request("tea tea"))
                .expectError(RemoteFailureException.class)
                .verify(PATIENCE);

        assertThat(rows()).isEmpty();
    }

    @Test
    void aStreamReceivesEveryElementAndCompletesAfterTheCommit() {
        assertThat(service("transactional").stream("tea jam").collectList().block(PATIENCE))
                .containsExactly("tea", "jam");
        assertThat(rows()).containsExactly("jam", "tea");
    }

    @ParameterizedTest
    @ValueSource(strings = {"infinite", "infinite-read-only", "infinite-after-commit"})
    void anInfiniteFluxStillAnswersARequest(String name) {
        assertThat(service(name).request("tea").block(PATIENCE)).isEqualTo("tea");

        assertThat(rows()).hasSize(name.endsWith("commit") ? 1 : 0);
    }

    private RequestService<String, String> service(String name) {
        return grapevine.service(name, json.codec(String.class), json.codec(String.class));
    }

    private static List<String> rows() {
        return SQL.sql("select item from orders order by item")
                .mapValue(String.class)
                .all()
                .collectList()
                .block(PATIENCE);
    }

    static class Orders {
        @Transactional
        @GrapevineResponder("transactional")
        public Flux<String> saveAll(String items) {
            return Flux.just(items.split(" ", -1)).concatMap(item -> SQL.sql("insert into orders values ($1)")
                    .bind(0, item)
                    .then()
                    .thenReturn(item));
        }

        @Transactional(readOnly = true)
        @GrapevineResponder("infinite-read-only")
        public Flux<String> watch(String item) {
            return Flux.just(item).concatWith(Flux.never());
        }
    }

    record Counter(Orders orders) {
        @GrapevineResponder("delegating")
        Flux<String> order(String items) {
            return orders.saveAll(items).contextWrite(context -> context.put("tenant", "shop"));
        }

        @GrapevineResponder("infinite")
        Flux<String> watch(String item) {
            return Flux.just(item).concatWith(Flux.never());
        }

        @GrapevineResponder("infinite-after-commit")
        Flux<String> orderAndWatch(String item) {
            return orders.saveAll(item).concatWith(Mono.just("pending").repeat().delayElements(Duration.ofMillis(1)));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    @ImportAutoConfiguration({
        GrapevineAutoConfiguration.class,
        GrapevineJsonAutoConfiguration.class,
        GrapevineHandlersAutoConfiguration.class
    })
    @Import({Orders.class, Counter.class})
    static class Application {
        @Bean
        R2dbcTransactionManager transactionManager() {
            return new R2dbcTransactionManager(DATABASE);
        }
    }
}
