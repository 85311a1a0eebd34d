package dev.grapevine.discovery;

import dev.grapevine.membership.Address;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.Temporal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A {@link SeedRegistry} in a table that is reached through R2DBC.
 *
 * <p>Create the table from the resource {@code dev/grapevine/discovery/schema.sql}, or from the script for your
 * database beside it. Each statement borrows a connection and commits immediately.
 *
 * <p>The notes of {@link JdbcSeedRegistry} on scripts and connection pools apply here too.
 */
public final class R2dbcSeedRegistry implements SeedRegistry {

    private final ConnectionFactory connectionFactory;
    private final SeedTable table;

    /**
     * Creates a registry in the table {@code grapevine_seeds}.
     *
     * @param connectionFactory the application's database
     */
    public R2dbcSeedRegistry(ConnectionFactory connectionFactory) {
        this(connectionFactory, SeedTable.DEFAULT_NAME);
    }

    /**
     * Creates a registry in the given table.
     *
     * @param connectionFactory the application's database
     * @param table {@code table} or {@code schema.table}, without quotes
     * @throws IllegalArgumentException if the table name is invalid
     */
    public R2dbcSeedRegistry(ConnectionFactory connectionFactory, String table) {
        this.connectionFactory = Objects.requireNonNull(connectionFactory, "connectionFactory");
        this.table = new SeedTable(table, this::execute);
    }

    @Override
    public Mono<Map<String, Duration>> register(String cluster, Address self) {
        return table.register(cluster, self);
    }

    @Override
    public Mono<Map<String, Instant>> entries(String cluster) {
        return table.entries(cluster);
    }

    @Override
    public Mono<Void> remove(String cluster, Address address) {
        return table.remove(cluster, address);
    }

    private Mono<List<SeedTable.Row>> execute(String sql, List<String> parameters) {
        return Mono.usingWhen(
                connectionFactory.create(),
                connection -> connection.isAutoCommit()
                        ? execute(connection, sql, parameters)
                        : Mono.usingWhen(
                                Mono.from(connection.setAutoCommit(true)).thenReturn(connection),
                                committing -> execute(committing, sql, parameters),
                                committing -> committing.setAutoCommit(false)),
                Connection::close);
    }

    private static Mono<List<SeedTable.Row>> execute(Connection connection, String sql, List<String> parameters) {
        String product = connection.getMetadata().getDatabaseProductName();
        String marked = sql;
        for (int i = 0; i < parameters.size(); i++) {
            marked = marked.replaceFirst("\\?", Matcher.quoteReplacement(marker(product, i)));
        }
        Statement statement = connection.createStatement(marked);
        for (int i = 0; i < parameters.size(); i++) {
            statement.bind(i, parameters.get(i));
        }
        return Flux.from(statement.execute())
                .concatMap(result ->
                        result.map((row, columns) -> new SeedTable.Row(row.get(0, String.class), instant(row.get(1)))))
                .take(SeedTable.MAX_ROWS)
                .collectList();
    }

    /** Any offset suits a column without a time zone, because only differences matter. */
    private static @Nullable Instant instant(@Nullable Object column) {
        if (column instanceof LocalDateTime time) {
            return time.toInstant(ZoneOffset.UTC);
        }
        return column instanceof Temporal time ? Instant.from(time) : null;
    }

    /** R2DBC leaves the syntax of bind markers to the driver. */
    private static String marker(String product, int index) {
        if (product.contains("PostgreSQL") || product.equals("H2")) {
            return "$" + (index + 1);
        }
        return product.contains("SQL Server") ? "@P" + index : "?";
    }
}
