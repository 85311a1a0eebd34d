package dev.grapevine.discovery;

import dev.grapevine.membership.Address;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The statements of the JDBC and R2DBC registries. They need no dialect: all times come from the database's clock, and
 * an age is the difference to the member's own row, so neither the member's clock nor its time zone matters.
 */
final class SeedTable {

    static final String DEFAULT_NAME = "grapevine_seeds";

    /** The maximum number of rows that are read, newest first. */
    static final int MAX_ROWS = 1024;

    private static final Pattern NAME = Pattern.compile("([A-Za-z_]\\w{0,62}\\.)?[A-Za-z_]\\w{0,62}");

    /** Values that are the same literal in every dialect, without escaping. */
    private static final Pattern LITERAL = Pattern.compile("[\\w .:/%\\[\\]-]+");

    /** Runs and commits one statement with {@code ?} markers, and emits its rows. */
    interface Database {
        Mono<List<Row>> execute(String sql, List<String> parameters);
    }

    /** A column is null if a table that differs from the schema allows that. */
    record Row(@Nullable String address, @Nullable Instant lastSeen) {}

    private final String name;
    private final Database database;

    SeedTable(String name, Database database) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("The table name must be 'table' or 'schema.table', each with 1 to 63"
                    + " letters, digits or underscores and no leading digit, but was '" + name + "'");
        }
        this.name = name;
        this.database = database;
    }

    /** Update counts are not used: MySQL reports 0 for a row that already has the value. */
    Mono<Map<String, Duration>> register(String cluster, Address self) {
        String address = self.toString();
        Mono<Map<String, Duration>> read = entries(cluster).mapNotNull(times -> ages(times, address));
        Mono<?> update = execute(
                "UPDATE %s SET last_seen = CURRENT_TIMESTAMP WHERE cluster_name = ? AND address = ?", cluster, address);
        Mono<?> insert = execute(
                "INSERT INTO %s (cluster_name, address, last_seen) VALUES (?, ?, CURRENT_TIMESTAMP)", cluster, address);
        return update.then(read)
                .switchIfEmpty(insert.then(read))
                .switchIfEmpty(Mono.error(() -> new IllegalStateException(
                        "The table " + name + " does not show the row that was just written; do not use a replica")));
    }

    Mono<Map<String, Instant>> entries(String cluster) {
        return execute(
                        "SELECT address, last_seen FROM %s WHERE cluster_name = ? AND last_seen IS NOT NULL"
                                + " ORDER BY last_seen DESC",
                        cluster)
                .map(SeedTable::times);
    }

    Mono<Void> remove(String cluster, Address address) {
        return execute("DELETE FROM %s WHERE cluster_name = ? AND address = ?", cluster, address.toString())
                .then();
    }

    private Mono<List<Row>> execute(String sql, String... parameters) {
        return Mono.defer(() -> send(sql.replace("%s", name), List.of(parameters)))
                .onErrorMap(error -> new IllegalStateException(
                        error + ". If the table " + name + " is missing, create it from"
                                + " dev/grapevine/discovery/schema.sql in the Grapevine jar (or schema-postgresql.sql,"
                                + " schema-mysql.sql, schema-sqlserver.sql)",
                        error));
    }

    /**
     * Prefers literals. Drivers keep a statement with parameters in the server's session, which a pooler in transaction
     * mode replaces between two statements.
     */
    private Mono<List<Row>> send(String sql, List<String> parameters) {
        return parameters.stream().allMatch(LITERAL.asMatchPredicate())
                ? database.execute(
                        String.format(Locale.ROOT, sql.replace("?", "'%s'"), parameters.toArray()), List.of())
                : database.execute(sql, parameters);
    }

    private static Map<String, Instant> times(List<Row> rows) {
        Map<String, Instant> times = new TreeMap<>();
        for (Row row : rows) {
            if (row.address() != null && row.lastSeen() != null) {
                times.putIfAbsent(row.address(), row.lastSeen());
            }
        }
        return times;
    }

    /** Returns null if the member's own row is missing. */
    private static @Nullable Map<String, Duration> ages(Map<String, Instant> times, String self) {
        Instant now = times.get(self);
        if (now == null) {
            return null;
        }
        Map<String, Duration> ages = new TreeMap<>();
        times.forEach((address, lastSeen) -> ages.put(address, Duration.between(lastSeen, now)));
        return ages;
    }
}
