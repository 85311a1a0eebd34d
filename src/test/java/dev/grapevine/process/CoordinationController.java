package dev.grapevine.process;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.spring.handler.GrapevineScheduled;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.locks.LockSupport;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** The leader, the schedule and the once-only names of the {@link DeployedApplication}. */
@RestController
@ConditionalOnProperty(CoordinationController.DATABASE)
record CoordinationController(
        Leases leases,
        EffectLog.Writer effects,
        @Value("${" + DATABASE + "}") String database) {

    /** The property with the JDBC URL. */
    static final String DATABASE = "deployment.database";

    private static final Duration WRITE_INTERVAL = Duration.ofMillis(200);

    @PostMapping("/payments/{key}")
    Mono<String> pay(@PathVariable("key") String key) {
        return leases.once(key, Duration.ofHours(24)).map(String::valueOf);
    }

    @GrapevineScheduled(name = "tick", cron = "* * * * * *")
    void tick(Instant planned) {
        long second = planned.getEpochSecond();
        for (long skipped = leases.lastRun("tick").orElseThrow().skipped(); skipped > 0; skipped--) {
            effects.record(CoordinationWorkload.SKIPPED, String.valueOf(second - skipped));
        }
        effects.record(CoordinationWorkload.RAN, String.valueOf(second));
    }

    @EventListener(ApplicationReadyEvent.class)
    void compete() {
        leases.lead("importer", lease -> Mono.fromCallable(() -> importEntries(lease)))
                .subscribe();
    }

    /** Writes once more after its lease has ended, as any holder may that is paused between its check and its write. */
    private long importEntries(Lease lease) throws SQLException {
        try (Connection connection = DriverManager.getConnection(database)) {
            update(connection, "UPDATE fence SET token = GREATEST(token, ?)", lease);
            boolean isLeading;
            do {
                isLeading = lease.isValid() && !Thread.interrupted();
                LockSupport.parkNanos(isLeading ? WRITE_INTERVAL.toNanos() : 0);
                String insert = "INSERT INTO entries (token, instance) SELECT token, '" + effects.instance()
                        + "' FROM fence WHERE token = ? FOR UPDATE";
                if (update(connection, insert, lease) == 0) {
                    effects.record(CoordinationWorkload.FENCED, effects.instance());
                }
            } while (isLeading);
            return lease.token();
        }
    }

    private static int update(Connection connection, String sql, Lease lease) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setLong(1, lease.token());
            return statement.executeUpdate();
        }
    }
}
