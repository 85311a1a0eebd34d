package dev.grapevine.discovery;

import dev.grapevine.membership.Address;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import reactor.core.publisher.Mono;

/**
 * A {@link SeedRegistry} in a table that is reached through JDBC.
 *
 * <p>Create the table from the resource {@code dev/grapevine/discovery/schema.sql}, or from the script for your
 * database beside it. Each statement borrows a connection and commits immediately.
 *
 * <p>On PostgreSQL, use {@code schema-postgresql.sql}. With the generic script, one of two instances that create the
 * table together may fail. On Oracle before 23, omit {@code IF NOT EXISTS}.
 *
 * <p>PgBouncer's transaction mode needs no driver setting if the cluster name has only ASCII letters, digits, spaces
 * and {@code _-.:/}. If the application can exhaust its connection pool, give the registry its own.
 */
public final class JdbcSeedRegistry implements SeedRegistry {

    /** Longer than the query timeout, which also ends the statement on the server. */
    private static final int NETWORK_TIMEOUT_MILLIS = (SeedProvider.PATIENCE_SECONDS + 1) * 1000;

    private final DataSource dataSource;
    private final SeedTable table;

    /**
     * Creates a registry in the table {@code grapevine_seeds}.
     *
     * @param dataSource the application's database
     */
    public JdbcSeedRegistry(DataSource dataSource) {
        this(dataSource, SeedTable.DEFAULT_NAME);
    }

    /**
     * Creates a registry in the given table.
     *
     * @param dataSource the application's database
     * @param table {@code table} or {@code schema.table}, without quotes
     * @throws IllegalArgumentException if the table name is invalid
     */
    public JdbcSeedRegistry(DataSource dataSource, String table) {
        this.dataSource = Objects.requireNonNull(dataSource, "dataSource");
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

    /** Blocks. Not {@code fromCallable}, which would log each failure that arrives after the node's timeout. */
    private Mono<List<SeedTable.Row>> execute(String sql, List<String> parameters) {
        try (Connection connection = dataSource.getConnection()) {
            boolean autoCommit = connection.getAutoCommit();
            int networkTimeout = replaceNetworkTimeout(connection, NETWORK_TIMEOUT_MILLIS);
            try {
                connection.setAutoCommit(true);
                return Mono.just(execute(connection, sql, parameters));
            } finally {
                if (!connection.isClosed()) { // a broken connection would replace the cause
                    connection.setAutoCommit(autoCommit);
                    replaceNetworkTimeout(connection, networkTimeout);
                }
            }
        } catch (SQLException failure) {
            return Mono.error(failure);
        }
    }

    /** Returns the previous timeout. Without one, a server that vanishes in a failover would block all renewals. */
    private static int replaceNetworkTimeout(Connection connection, int millis) throws SQLException {
        try {
            int previous = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, millis);
            return previous;
        } catch (SQLFeatureNotSupportedException unsupported) {
            return 0;
        }
    }

    private static List<SeedTable.Row> execute(Connection connection, String sql, List<String> parameters)
            throws SQLException {
        try (Statement statement =
                parameters.isEmpty() ? connection.createStatement() : connection.prepareStatement(sql)) {
            int queryTimeout = statement.getQueryTimeout();
            statement.setQueryTimeout(SeedProvider.PATIENCE_SECONDS);
            statement.setMaxRows(SeedTable.MAX_ROWS);
            try {
                boolean hasRows = parameters.isEmpty()
                        ? statement.execute(sql)
                        : execute((PreparedStatement) statement, parameters);
                return hasRows ? read(statement.getResultSet()) : List.of();
            } finally {
                if (!connection.isClosed()) {
                    statement.setQueryTimeout(queryTimeout); // H2 applies it to the whole connection
                }
            }
        }
    }

    private static boolean execute(PreparedStatement statement, List<String> parameters) throws SQLException {
        for (int i = 0; i < parameters.size(); i++) {
            statement.setString(i + 1, parameters.get(i));
        }
        return statement.execute();
    }

    private static List<SeedTable.Row> read(ResultSet result) throws SQLException {
        List<SeedTable.Row> rows = new ArrayList<>();
        while (result.next()) {
            String address = result.getString(1);
            Timestamp lastSeen = result.getTimestamp(2);
            rows.add(new SeedTable.Row(address, lastSeen == null ? null : lastSeen.toInstant()));
        }
        return rows;
    }
}
