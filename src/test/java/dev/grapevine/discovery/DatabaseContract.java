package dev.grapevine.discovery;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.membership.Address;
import io.r2dbc.spi.ConnectionFactory;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.r2dbc.connection.SingleConnectionFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** The tests of both registries that every database must pass, with the shipped schema. */
@NullMarked
abstract class DatabaseContract {

    static final Address A = new Address("127.0.0.1", 1);
    static final Address B = new Address("::1", 2);

    private final List<Grapevine> nodes = new ArrayList<>();

    enum Api {
        JDBC,
        R2DBC
    }

    abstract String jdbcUrl();

    abstract ConnectionFactory connectionFactory();

    @BeforeEach
    final void createTable() throws IOException {
        execute("DROP TABLE IF EXISTS grapevine_seeds");
        execute(schema("schema.sql"));
    }

    @AfterEach
    final void stopNodes() {
        Flux.fromIterable(nodes).flatMap(Grapevine::stop).blockLast(PATIENCE);
    }

    @ParameterizedTest
    @EnumSource
    void nodesThatStartTogetherMeetAndDeleteTheirRowsWhenTheyStop(Api api) {
        Grapevine one = node(api);
        Grapevine other = node(api);

        Mono.when(one.start(), other.start(), one.ready(), other.ready()).block(PATIENCE);

        Await.until("they meet", () -> one.members().size() + other.members().size() == 4);
        one.stop().block(PATIENCE);
        assertThat(addresses()).containsExactly(other.self().address().toString());
        other.stop().block(PATIENCE);
        assertThat(addresses()).isEmpty();
    }

    @Test
    void applyingTheSchemaAgainKeepsTheRows() throws IOException {
        register(registry(Api.JDBC), A);

        execute(schema("schema.sql"));

        assertThat(addresses()).containsExactly(A.toString());
    }

    @ParameterizedTest
    @EnumSource
    void ofTwoSimultaneousRegistrationsAtLeastOneFindsTheOther(Api api) {
        SeedRegistry registry = registry(api);
        for (int round = 0; round < 10; round++) {
            String cluster = "round-" + round;
            assertThat(Flux.just(A, B)
                            .flatMap(self -> registry.register(cluster, self).subscribeOn(Schedulers.boundedElastic()))
                            .toIterable())
                    .anySatisfy(ages -> assertThat(ages).containsOnlyKeys(A.toString(), B.toString()));
        }
    }

    @ParameterizedTest
    @EnumSource
    void agesComeFromTheClockOfTheDatabaseAndARegistrationRenewsOnlyItsOwnRow(Api api) {
        SeedRegistry registry = registry(api);
        register(registry, A);
        register(registry, B);
        execute("UPDATE grapevine_seeds SET last_seen = last_seen - INTERVAL '1' HOUR");

        Map<String, Duration> ages = register(registry, A);

        assertThat(ages).containsEntry(A.toString(), Duration.ZERO);
        assertThat(ages.get(B.toString())).isBetween(Duration.ofMinutes(60), Duration.ofMinutes(65));
    }

    @ParameterizedTest
    @EnumSource
    void theTimeOfARowChangesWithARenewalButNotWithARead(Api api) {
        SeedRegistry registry = registry(api);
        for (String type : List.of("TIMESTAMP WITH TIME ZONE", "TIMESTAMP")) {
            execute("ALTER TABLE grapevine_seeds ALTER COLUMN last_seen SET DATA TYPE " + type);
            register(registry, A);
            execute("UPDATE grapevine_seeds SET last_seen = last_seen - INTERVAL '1' HOUR");
            Map<String, Instant> before = registry.entries("orders").block(PATIENCE);

            assertThat(registry.entries("orders").block(PATIENCE)).isEqualTo(before);
            register(registry, A);
            assertThat(registry.entries("orders").block(PATIENCE))
                    .containsOnlyKeys(A.toString())
                    .isNotEqualTo(before);
        }
    }

    /** The other instance only renews its row, as one of 0.4.0 does. */
    @ParameterizedTest
    @EnumSource
    void aNodeReportsAnInstanceThatRenewsTheRowOfItsAddressAndLeavesThatRow(Api api) {
        Grapevine node = node(api);
        node.bind().block(PATIENCE);
        Address shared = node.self().address();
        register(registry(api), shared);

        node.join().block(PATIENCE);
        Await.until("the duplicate is reported", () -> {
            execute("UPDATE grapevine_seeds SET last_seen = CURRENT_TIMESTAMP");
            return node.initialSync().refusals().toString().contains("grapevine.advertise");
        });

        node.stop().block(PATIENCE);
        assertThat(addresses()).containsExactly(shared.toString());
    }

    @ParameterizedTest
    @EnumSource
    void rowsOfOtherClustersAreNeitherListedNorRemoved(Api api) {
        SeedRegistry registry = registry(api);
        registry.register("Orders", B).block(PATIENCE);
        registry.register("orders' OR '1'='1 ? $1", B).block(PATIENCE);

        assertThat(register(registry, A)).containsOnlyKeys(A.toString());
        registry.remove("orders", B).block(PATIENCE);

        assertThat(addresses()).containsExactlyInAnyOrder(A.toString(), B.toString(), B.toString());
    }

    @ParameterizedTest
    @EnumSource
    void onlyTheNewestRowsAreRead(Api api) {
        execute("INSERT INTO grapevine_seeds SELECT 'orders', CONCAT('old:', n),"
                + " CURRENT_TIMESTAMP - INTERVAL '1' HOUR FROM generate_series(1, 2000) AS numbers(n)");

        assertThat(register(registry(api), A)).hasSize(SeedTable.MAX_ROWS).containsKey(A.toString());
    }

    @ParameterizedTest
    @EnumSource
    void aMissingTableIsAnErrorThatNamesTheSchema(Api api) {
        execute("DROP TABLE grapevine_seeds");

        StepVerifier.create(registry(api).register("orders", A))
                .expectErrorSatisfies(error -> assertThat(error)
                        .hasMessageContainingAll("table grapevine_seeds", "dev/grapevine/discovery/schema.sql"))
                .verify(PATIENCE);
    }

    @Test
    void aJdbcConnectionWithoutAutoCommitCommitsAndIsReturnedAsItWas() throws SQLException {
        try (Connection pooled = connect()) {
            pooled.setAutoCommit(false);

            register(new JdbcSeedRegistry(dataSource(() -> borrow(pooled))), A);

            assertThat(addresses()).containsExactly(A.toString());
            assertThat(pooled.getAutoCommit()).isFalse();
            assertThat(pooled.getNetworkTimeout()).isZero();
            try (Statement next = pooled.createStatement()) {
                assertThat(next.getQueryTimeout()).isZero();
            }
        }
    }

    @Test
    void anR2dbcConnectionWithoutAutoCommitCommitsAndIsReturnedAsItWas() {
        var pooled =
                Objects.requireNonNull(Mono.from(connectionFactory().create()).block(PATIENCE));
        try {
            Mono.from(pooled.setAutoCommit(false)).block(PATIENCE);

            register(
                    new R2dbcSeedRegistry(new SingleConnectionFactory(
                            pooled, connectionFactory().getMetadata(), true)),
                    A);

            assertThat(addresses()).containsExactly(A.toString());
            assertThat(pooled.isAutoCommit()).isFalse();
        } finally {
            Mono.from(pooled.close()).block(PATIENCE);
        }
    }

    final SeedRegistry registry(Api api) {
        return api == Api.JDBC
                ? new JdbcSeedRegistry(dataSource(this::connect))
                : new R2dbcSeedRegistry(connectionFactory());
    }

    final Grapevine node(Api api) {
        Grapevine node = Grapevine.builder("orders")
                .bind("127.0.0.1:0")
                .seedRegistry(registry(api))
                .settings(all -> all.withAntiEntropy(maps -> maps.withReadyGracePeriod(Duration.ZERO)))
                .build();
        nodes.add(node);
        return node;
    }

    static Map<String, Duration> register(SeedRegistry registry, Address self) {
        return Objects.requireNonNull(registry.register("orders", self).block(PATIENCE));
    }

    static DataSource dataSource(Callable<Connection> connections) {
        return (DataSource) Proxy.newProxyInstance(
                DatabaseContract.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> connections.call());
    }

    /** Returns a view that stays open when it is closed, like the connection of a pool. */
    static Connection borrow(Connection pooled) {
        return (Connection) Proxy.newProxyInstance(
                DatabaseContract.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) ->
                        method.getName().equals("close") ? null : method.invoke(pooled, arguments));
    }

    static String schema(String name) throws IOException {
        try (InputStream resource = Objects.requireNonNull(SeedRegistry.class.getResourceAsStream(name))) {
            return new String(resource.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    final Connection connect() throws SQLException {
        return DriverManager.getConnection(jdbcUrl());
    }

    final void execute(String sql) {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException failure) {
            throw new AssertionError(failure);
        }
    }

    private List<String> addresses() {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT address FROM grapevine_seeds")) {
            List<String> addresses = new ArrayList<>();
            while (rows.next()) {
                addresses.add(rows.getString(1));
            }
            return addresses;
        } catch (SQLException failure) {
            throw new AssertionError(failure);
        }
    }
}
