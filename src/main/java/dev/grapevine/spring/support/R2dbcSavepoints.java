package dev.grapevine.spring.support;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionContext;

/**
 * Discards the jobs of a nested R2DBC transaction that is rolled back.
 *
 * <p>Spring reports neither the start of a nested reactive transaction, nor its end to a synchronization. However, it
 * numbers the savepoints of a connection, so the number at the time of a call shows which savepoints precede the call.
 * No API exposes these numbers.
 */
final class R2dbcSavepoints {

    private static final String HOLDER = "org.springframework.r2dbc.connection.ConnectionHolder";
    private static final String PREFIX = "SAVEPOINT_";

    /** By connection holder, which lives as long as its transaction. */
    private static final Map<Object, Marks> MARKS = new WeakHashMap<>();

    /** The size of a buffer before its first change after each savepoint. */
    private record Marks(JobBuffer buffer, NavigableMap<Integer, Integer> sizes) {}

    private R2dbcSavepoints() {}

    /** Notes the latest savepoint before changes are added to the buffer. */
    static void mark(TransactionContext context, JobBuffer buffer) {
        for (Object resource : context.getResources().values()) {
            if (resource.getClass().getName().equals(HOLDER)
                    && field(resource, "savepointCounter") instanceof Integer latest
                    && latest > 0) {
                synchronized (MARKS) {
                    MARKS.computeIfAbsent(resource, absent -> new Marks(buffer, new TreeMap<>()))
                            .sizes()
                            .putIfAbsent(latest, buffer.size());
                }
            }
        }
    }

    static void rolledBack(TransactionExecution nested) {
        if (nested instanceof GenericReactiveTransaction reactive
                && field(reactive.getTransaction(), "savepointName") instanceof String name
                && name.startsWith(PREFIX)) {
            int savepoint = Integer.parseInt(name.substring(PREFIX.length()));
            synchronized (MARKS) {
                Marks marks = MARKS.get(field(reactive.getTransaction(), "connectionHolder"));
                Map.Entry<Integer, Integer> first =
                        marks == null ? null : marks.sizes().ceilingEntry(savepoint);
                if (marks != null && first != null) {
                    marks.buffer().truncate(first.getValue());
                    marks.sizes().tailMap(savepoint).clear();
                }
            }
        }
    }

    private static @Nullable Object field(Object owner, String name) {
        DirectFieldAccessor fields = new DirectFieldAccessor(owner);
        return fields.isReadableProperty(name) ? fields.getPropertyValue(name) : null;
    }
}
