package dev.grapevine.bench;

import dev.grapevine.PostgresServer;
import dev.grapevine.bench.HibernateHost.Kind;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Hibernate's second-level cache in three processes on one PostgreSQL: Grapevine, Redisson's region factory, and no
 * cache. One process measures, and the others check that they see its last commit.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.HibernateCacheBenchmark}. The default arguments are
 * {@code --warmups 30 --rounds 7 --millis 1000}. For a smoke run, use {@code --warmups 1 --rounds 1 --millis 300}.
 *
 * <p>A read is a session that finds ten {@code READ_WRITE} entities. They were all hits if it ran no SQL. The first read
 * of a round follows a pause, after which Grapevine has to renew its lease. An update is a session that finds and changes
 * one entity, and its commit includes the flush. PostgreSQL runs without {@code fsync}, and Redis without persistence.
 */
@NullMarked
public final class HibernateCacheBenchmark {

    private static final String READ = "Read p50 µs";
    private static final String COMMIT = "Commit p50 µs";
    private static final String[] COLUMNS = {
        READ, "p99 µs", "After a pause µs", "SQL per 1,000 finds", COMMIT, "p99 µs", "Whole update p50 µs"
    };

    private HibernateCacheBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process fails
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        if (!Broker.REDIS.takesPart(arguments)) {
            return;
        }
        try (PostgresServer postgres = PostgresServer.start();
                Turns<Kind> turns = new Turns<>(arguments.with("database", postgres.jdbcUrl()), COLUMNS)) {
            try (Connection connection = DriverManager.getConnection(postgres.jdbcUrl());
                    Statement sql = connection.createStatement()) {
                sql.execute("create table product (id bigint primary key, name text, stock bigint)");
                sql.execute("insert into product select i, 'Product ' || i, 0 from generate_series(0, 999) i");
            }
            for (Kind kind : Kind.values()) {
                turns.start(kind, HibernateHost.class);
            }
            turns.run(30, 7, (hosts, round) -> measure(hosts, arguments.number("millis", 1_000)));
            turns.printTable();
            turns.printRatio(READ, Kind.REDISSON, Kind.GRAPEVINE, "at least 50");
            turns.printRatio(COMMIT, Kind.REDISSON, Kind.GRAPEVINE, "at least 1");
        }
    }

    private static double[] measure(List<Host> hosts, int millis) throws IOException {
        String figures = hosts.get(0).ask("read " + millis) + " " + hosts.get(0).ask("update " + millis);
        String committed = hosts.get(0).ask("stock");
        for (Host other : hosts.subList(1, hosts.size())) {
            String seen = other.ask("stock"); // also caches it for the next round
            if (!seen.equals(committed)) {
                throw new IllegalStateException("A process read " + seen + " after the commit of " + committed);
            }
        }
        return Arrays.stream(figures.split(" "))
                .mapToDouble(Double::parseDouble)
                .toArray();
    }
}
