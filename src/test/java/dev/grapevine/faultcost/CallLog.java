package dev.grapevine.faultcost;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.faultcost.Figure.Measure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Times calls from their start until they have reached all of their members. */
@NullMarked
final class CallLog {

    /** Is reached when the call's {@code Mono} completes. */
    static final int CALLER = -1;

    static final int ANY_WORKER = -2;

    private static final class Call {
        final Column column;
        final long began;
        final Set<Integer> awaited = new HashSet<>(Set.of(CALLER));
        long ended;
        boolean hasFailed;

        Call(Column column, long began) {
            this.column = column;
            this.began = began;
            this.ended = began;
        }
    }

    private final LongSupplier nanos;
    private final List<Call> calls = new ArrayList<>();
    private final Map<String, Call> pending = new HashMap<>();

    CallLog(LongSupplier nanos) {
        this.nanos = nanos;
    }

    void begin(String id, Column column, Set<Integer> members) {
        Call call = new Call(column, nanos.getAsLong());
        if (column == Column.MESSAGES || column == Column.WRITES) {
            call.awaited.addAll(members);
        } else if (column == Column.JOBS) {
            call.awaited.add(ANY_WORKER);
        }
        calls.add(call);
        pending.put(id, call);
    }

    /** Ignores calls that are not timed, as {@link #fail} does. */
    void reach(String id, int member) {
        Call call = pending.get(id);
        if (call != null && call.awaited.remove(member)) {
            call.ended = nanos.getAsLong();
            if (call.awaited.isEmpty()) {
                pending.remove(id);
            }
        }
    }

    void fail(String id) {
        Call call = pending.remove(id);
        if (call != null) {
            call.hasFailed = true;
        }
    }

    /** Messages and writes need not reach a member that stops. Its own calls must still end. */
    void excuse(int member) {
        List.copyOf(pending.keySet()).forEach(id -> reach(id, member));
    }

    boolean isComplete() {
        return pending.isEmpty();
    }

    /** Counts the pending calls as failed. The times are those of the calls that succeeded. */
    Map<Figure, Long> figures() {
        List.copyOf(pending.keySet()).forEach(this::fail);
        Map<Figure, Long> figures = new HashMap<>();
        calls.stream().map(call -> call.column).distinct().forEach(column -> {
            List<Call> all =
                    calls.stream().filter(call -> call.column == column).toList();
            LongSummaryStatistics times = all.stream()
                    .filter(call -> !call.hasFailed)
                    .mapToLong(call -> call.ended - call.began)
                    .summaryStatistics();
            figures.put(new Figure(column, Measure.SLOWEST), Math.round(Math.max(0, times.getMax()) / 1e6));
            figures.put(new Figure(column, Measure.MEAN), Math.round(times.getAverage() / 1e6));
            figures.put(new Figure(column, Measure.FAILED), all.size() - times.getCount());
        });
        return figures;
    }
}
