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
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
