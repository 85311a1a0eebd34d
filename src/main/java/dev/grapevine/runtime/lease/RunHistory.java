package dev.grapevine.runtime.lease;

import dev.grapevine.protocol.time.ClockAnchor;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The replicated record of one task. Each lease writes under a key of its own, so that a holder that was paused cannot
 * overwrite a later run.
 */
final class RunHistory {

    private static final String STORE = "grapevine.schedules";

    private static final Comparator<TaskRecord> ORDER = Comparator.<TaskRecord, Boolean>comparing(
                    record -> !record.member().isEmpty())
            .thenComparing(TaskRecord::planned)
            .thenComparingLong(TaskRecord::token);

    private final LeaseNode node;
    private final LeaseName id;
    private final ReplicatedMap<String, TaskRecord> records;

    RunHistory(LeaseNode node, LeaseName id) {
        this.node = node;
        this.id = id;
        this.records = node.map(STORE, TaskRecord.CODEC, MapOptions.defaults());
    }

    LeaseName id() {
        return id;
    }

    /** Ignores a record that a clock far ahead has written before the first run, since no planned time can be repeated. */
    @Nullable TaskRecord latest() {
        long limit = node.now().wallMillis() + ClockAnchor.TOLERANCE_MILLIS;
        return records.startingWith(id.prefix()).values().stream()
                .filter(record -> !record.member().isEmpty() || record.planned().toEpochMilli() <= limit)
                .max(ORDER)
                .orElse(null);
    }

    @Nullable TaskRecord lastRun() {
        TaskRecord latest = latest();
        return latest == null || latest.member().isEmpty() ? null : latest;
    }

    Mono<Void> caughtUp(Replicas rule) {
        return records.caughtUp(rule, LeaseOptions.CALL_TIMEOUT);
    }

    Mono<Void> confirm(TaskRecord record, Replicas rule) {
        return records.put(key(record), record, rule, LeaseOptions.CALL_TIMEOUT);
    }

    /** Withdraws the record of a run that did not start. */
    Mono<Void> withdraw(TaskRecord record) {
        return records.remove(key(record));
    }

    /** Removes the records before a confirmed one that will not be withdrawn. */
    Mono<Void> trim(TaskRecord confirmed) {
        return Mono.defer(() -> {
            List<String> earlier = records.startingWith(id.prefix()).values().stream()
                    .filter(record -> ORDER.compare(record, confirmed) < 0)
                    .map(this::key)
                    .toList();
            return records.removeAll(earlier);
        });
    }

    private String key(TaskRecord record) {
        return id.prefix() + record.token();
    }
}
