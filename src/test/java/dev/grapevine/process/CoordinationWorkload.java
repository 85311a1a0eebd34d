package dev.grapevine.process;

import dev.grapevine.PostgresServer;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.process.DeployedInstance.Disruption;
import dev.grapevine.process.DeploymentLedger.Impact;
import dev.grapevine.process.DeploymentLedger.Operation;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * A leader that writes to a database behind a fence row, a task that runs every second, and once-only names. The promises
 * are:
 *
 * <ul>
 *   <li>A serving instance leads, and no entry follows one with a higher token.
 *   <li>No second is run twice. Each is run or reported as skipped, unless a fault interrupted its run.
 *   <li>At most one call per name is the first, and exactly one if all its calls succeed.
 *   <li>A call fails only without a majority, or if a fault interrupted a call for its name.
 * </ul>
 */
final class CoordinationWorkload implements DeploymentWorkload, AutoCloseable {

    static final String RAN = "ran";
    static final String SKIPPED = "skipped";
    static final String FENCED = "fenced";

    private static final int CALLS_PER_NAME = 3;

    private record Entry(long token, String instance, long millis) {}

    private final PostgresServer server = PostgresServer.start();
    private final long firstSecond = Instant.now().getEpochSecond();
    private final DeploymentLedger ledger;
    private final MajorityWorkload majorities;

    CoordinationWorkload(DeploymentLedger ledger, MajorityWorkload majorities) throws Exception {
        this.ledger = ledger;
        this.majorities = majorities;
        try (Connection connection = DriverManager.getConnection(database());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE fence (token BIGINT); INSERT INTO fence VALUES (0); CREATE TABLE entries"
                    + " (id SERIAL, token BIGINT, instance TEXT, written TIMESTAMPTZ DEFAULT now())");
        }
    }

    String database() {
        return server.jdbcUrl();
    }

    @Override
    public String kind() {
        return "once";
    }

    @Override
    public String path(Operation call) {
        return "/payments/" + call.number() / CALLS_PER_NAME;
    }

    @Override
    public boolean isAvailable() {
        return majorities.isAvailable();
    }

    @Override
    public int demand(DeployedInstance instance) {
        return isAvailable() ? 1 : 0;
    }

    @Override
    public boolean mayFail(Operation call) {
        return call.response().startsWith(LeaseUnavailableException.class.getName())
                && ledger.operations(kind()).stream()
                        .filter(each -> path(each).equals(path(call)))
                        .anyMatch(each -> majorities.mayLackMajority(each) || wasKilledInFlight(each));
    }

    private boolean wasKilledInFlight(Operation call) {
        return call.instance().disruption == Disruption.KILLED && ledger.overlaps(Impact.FAULT, call);
    }

    @Override
    public List<String> violations(List<DeployedInstance> serving) {
        List<String> violations = new ArrayList<>();
        List<Entry> entries = entries();
        for (int i = 1; i < entries.size(); i++) {
            if (entries.get(i).token() < entries.get(i - 1).token()) {
                violations.add(entries.get(i) + " follows " + entries.get(i - 1));
            }
        }
        checkSchedule(violations);
        List<Operation> calls = ledger.operations(kind());
        for (int from = 0; from + CALLS_PER_NAME <= calls.size(); from += CALLS_PER_NAME) {
            List<Operation> same = calls.subList(from, from + CALLS_PER_NAME);
            long firsts =
                    same.stream().filter(call -> call.response().equals("true")).count();
            if (firsts > 1 || (firsts == 0 && same.stream().allMatch(Operation::isAccepted))) {
                violations.add(ledger.describe(same.get(0), "has a name with " + firsts + " first callers"));
            }
        }
        return violations;
    }

    private void checkSchedule(List<String> violations) {
        long[] ran = seconds(RAN);
        Set<String> excusedPhases = new HashSet<>();
        for (long second = ran.length == 0 ? 0 : ran[0]; ran.length > 0 && second <= ran[ran.length - 1]; second++) {
            int runs = ledger.effects.of(RAN, String.valueOf(second)).size();
            long millis = second * 1_000;
            boolean isMissing = runs == 0
                    && ledger.effects.of(SKIPPED, String.valueOf(second)).isEmpty();
            if (runs > 1
                    || (isMissing
                            && !(ledger.overlaps(Impact.FAULT, millis, millis + 2_000)
                                    && excusedPhases.add(ledger.phaseAt(millis + 2_000))))) {
                violations.add("the task ran " + runs + " times for " + Instant.ofEpochMilli(millis));
            }
        }
    }

    private long[] seconds(String event) {
        ledger.effects.refresh();
        return LongStream.rangeClosed(firstSecond, Instant.now().getEpochSecond())
                .filter(second ->
                        !ledger.effects.of(event, String.valueOf(second)).isEmpty())
                .toArray();
    }

    @Override
    public List<String> outstanding(List<DeployedInstance> serving, long cutoff) {
        long since = cutoff == Long.MAX_VALUE ? 0 : cutoff;
        List<String> outstanding = new ArrayList<>();
        if (leader(serving, since).isEmpty()) {
            outstanding.add("no serving instance leads");
        }
        if (LongStream.of(seconds(RAN)).noneMatch(second -> second * 1_000 > since)) {
            outstanding.add("the task does not run");
        }
        return outstanding;
    }

    /** Returns the instance that wrote the latest entry, if it did so after a time. */
    Optional<DeployedInstance> leader(List<DeployedInstance> serving, long since) {
        return entries().stream()
                .reduce((earlier, later) -> later)
                .filter(entry -> entry.millis() > since)
                .flatMap(entry -> serving.stream()
                        .filter(instance -> instance.toString().equals(entry.instance()))
                        .findFirst());
    }

    boolean wasFenced(DeployedInstance instance) {
        ledger.effects.refresh();
        return !ledger.effects.of(FENCED, instance.toString()).isEmpty();
    }

    private List<Entry> entries() {
        try (Connection connection = DriverManager.getConnection(database());
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT token, instance, written FROM entries ORDER BY id")) {
            List<Entry> entries = new ArrayList<>();
            while (rows.next()) {
                entries.add(new Entry(
                        rows.getLong(1), rows.getString(2), rows.getTimestamp(3).getTime()));
            }
            return entries;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public String tolerated() {
        long terms = entries().stream().map(Entry::token).distinct().count();
        return "%d terms, %d seconds run, %d skipped".formatted(terms, seconds(RAN).length, seconds(SKIPPED).length);
    }

    @Override
    public void close() {
        server.close();
    }
}
