package dev.grapevine.spring.support;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionContext;

/**
 * Rolls a buffer back with its nested R2DBC transaction.
 *
 * <p>Spring reports neither the start of a nested reactive transaction, nor its end to a synchronization. However, it
 * numbers the savepoints of a connection, so the number at the time of a call shows which savepoints precede the call.
 * No API exposes these numbers.
 */
final class R2dbcSavepoints {

    private static final String HOLDER = "org.springframework.r2dbc.connection.ConnectionHolder";
    private static final String PREFIX = "SAVEPOINT_";
    private static final String CONSEQUENCE = "a rollback to a savepoint does not withdraw jobs and events";
    private static final PrivateField COUNTER = new PrivateField("savepointCounter", CONSEQUENCE);
    private static final PrivateField NAME = new PrivateField("savepointName", CONSEQUENCE);
    private static final PrivateField CONNECTION = new PrivateField("connectionHolder", CONSEQUENCE);

    /** By connection holder, which lives as long as its transaction. */
    private static final Map<Object, Marks> MARKS = new WeakHashMap<>();

    /** The size of a buffer before its first change after each savepoint. */
    private record Marks(TransactionBuffer buffer, NavigableMap<Integer, Integer> sizes) {}

    private R2dbcSavepoints() {}

    /** Notes the latest savepoint before changes are added to the buffer. */
    static void mark(TransactionContext context, TransactionBuffer buffer) {
        for (Object resource : context.getResources().values()) {
            Integer latest =
                    resource.getClass().getName().equals(HOLDER) ? COUNTER.read(resource, Integer.class) : null;
            if (latest != null && latest > 0) {
                synchronized (MARKS) {
                    MARKS.computeIfAbsent(resource, absent -> new Marks(buffer, new TreeMap<>()))
                            .sizes()
                            .putIfAbsent(latest, buffer.savepoint());
                }
            }
        }
    }

    static void rolledBack(TransactionExecution nested) {
        if (!(nested instanceof GenericReactiveTransaction reactive)) {
            return;
        }
        String name = NAME.read(reactive.getTransaction(), String.class);
        if (name != null && !name.matches(PREFIX + "[0-9]+")) {
            LoggerFactory.getLogger(R2dbcSavepoints.class)
                    .error("Spring named a savepoint '{}', which Grapevine does not expect, so {}", name, CONSEQUENCE);
        } else if (name != null) {
            rollBack(
                    CONNECTION.read(reactive.getTransaction(), Object.class),
                    Integer.parseInt(name.substring(PREFIX.length())));
        }
    }

    private static void rollBack(@Nullable Object holder, int savepoint) {
        Marks marks;
        Map.Entry<Integer, Integer> first;
        synchronized (MARKS) {
            marks = MARKS.get(holder);
            first = marks == null ? null : marks.sizes().ceilingEntry(savepoint);
            if (marks == null || first == null) {
                return;
            }
            marks.sizes().tailMap(savepoint).clear();
        }
        marks.buffer().rollBackTo(first.getValue());
    }
}
