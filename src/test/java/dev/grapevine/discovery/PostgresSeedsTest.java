package dev.grapevine.discovery;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.PostgresServer;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.JoinState;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.r2dbc.connection.SingleConnectionFactory;
import org.springframework.r2dbc.connection.init.ResourceDatabasePopulator;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

@NullMarked
@Tag("ci")
@Tag("real-time")
class PostgresSeedsTest extends DatabaseContract {

    private static @Nullable PostgresServer server;

    @BeforeAll
    static void startServer() {
        server = PostgresServer.start();
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    private static PostgresServer server() {
        return Objects.requireNonNull(server);
    }

    @Override
    String jdbcUrl() {
        return server().jdbcUrl();
    }

    @Override
    ConnectionFactory connectionFactory() {
        return ConnectionFactories.get(server().r2dbcUrl());
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aNodeThatStartsDuringAnOutageIsReadyOnlyOnceItHasSynced(Api api) {
        Grapevine running = node(api);
        running.start().then(running.ready()).block(PATIENCE);
        running.map("m", Codecs.utf8()).put("key", "value").block(PATIENCE);
        Grapevine late = node(api);

        server().suspend();
        try {
            late.start().block(PATIENCE);
            Await.until("the lookup fails", () -> late.currentState() == JoinState.SEEKING);
            StepVerifier.create(late.ready())
                    .expectTimeout(Duration.ofSeconds(1))
                    .verify(PATIENCE);
        } finally {
            server().resume();
        }

        late.ready().block(PATIENCE);
        assertThat(late.map("m", Codecs.utf8()).snapshot()).containsEntry("key", "value");
    }

    @ParameterizedTest
    @EnumSource
    void theTimeZonesOfTheSessionsDoNotMatter(Api api) {
        SeedRegistry faraway = new JdbcSeedRegistry(dataSource(() -> {
            Connection connection = connect();
            try (Statement statement = connection.createStatement()) {
                statement.execute("SET TIME ZONE 'Pacific/Kiritimati'");
            }
            return connection;
        }));
        register(faraway, B);

        assertThat(register(registry(api), A).get(B.toString())).isBetween(Duration.ZERO, Duration.ofMinutes(5));
    }

    @ParameterizedTest
    @EnumSource
    void infiniteTimesAreExtremeAges(Api api) {
        execute("INSERT INTO grapevine_seeds VALUES ('orders', 'a:1', 'infinity'), ('orders', 'b:1', '-infinity')");

        assertThat(register(registry(api), A).values())
                .filteredOn(age -> age.abs().toDays() > 365)
                .hasSize(2);
    }

    @Test
    void theSchemaSucceedsWhileAnotherInstanceIsCreatingTheTable() throws IOException, SQLException {
        execute("DROP TABLE grapevine_seeds");
        try (Connection first = connect();
                Statement statement = first.createStatement()) {
            first.setAutoCommit(false);
            statement.execute(schema("schema-postgresql.sql"));
            CompletableFuture<Void> second = new ResourceDatabasePopulator(
                            new ClassPathResource("schema-postgresql.sql", SeedRegistry.class))
                    .populate(connectionFactory())
                    .toFuture();
            Await.until("the second waits", () -> second.isDone() || hasRows(first, "pg_locks WHERE NOT granted"));

            first.commit();

            assertThat(second).succeedsWithin(PATIENCE);
        }
        assertThat(register(registry(Api.JDBC), A)).containsOnlyKeys(A.toString());
    }

    /** A pooler in transaction mode, such as PgBouncer, gives each statement another session. */
    @Test
    void jdbcLeavesNoPreparedStatementInTheSession() throws SQLException {
        try (Connection pooled = connect()) {
            SeedRegistry registry = new JdbcSeedRegistry(dataSource(() -> borrow(pooled)));
            for (int renewal = 0; renewal < 6; renewal++) { // the driver names a statement at its fifth use
                register(registry, B);
            }

            assertThat(hasRows(pooled, "pg_prepared_statements")).isFalse();
        }
    }

    @Test
    void r2dbcLeavesNoPreparedStatementInTheSession() {
        var pooled = new SingleConnectionFactory(server().r2dbcUrl(), true);
        try {
            register(new R2dbcSeedRegistry(pooled), B);

            StepVerifier.create(DatabaseClient.create(pooled)
                            .sql("SELECT statement FROM pg_prepared_statements")
                            .fetch()
                            .all())
                    .expectComplete()
                    .verify(PATIENCE);
        } finally {
            pooled.destroy();
        }
    }

    private static boolean hasRows(Connection connection, String source) {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT 1 FROM " + source)) {
            return rows.next();
        } catch (SQLException failure) {
            throw new AssertionError(failure);
        }
    }

    @Test
    @Tag("full")
    void aLockedTableDoesNotBlockTheThreadIndefinitely() throws SQLException {
        try (Connection locker = connect();
                Statement statement = locker.createStatement()) {
            locker.setAutoCommit(false);
            statement.execute("LOCK TABLE grapevine_seeds");

            StepVerifier.create(registry(Api.JDBC).register("orders", A).subscribeOn(Schedulers.boundedElastic()))
                    .expectErrorSatisfies(error -> assertThat(error).hasCauseInstanceOf(SQLException.class))
                    .verify(PATIENCE);
        }
    }
}
