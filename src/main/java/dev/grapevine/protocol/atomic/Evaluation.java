package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.atomic.AtomicCall.Result;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Applies a batch of calls to a value, in order. It shares no mutable state with the core while it runs. */
public final class Evaluation {

    private static final long MAX_NANOS = Duration.ofMillis(20).toNanos();

    final Bytes key;
    final List<AtomicCall> calls;
    final Map<AtomicCall, Result> results = new LinkedHashMap<>();
    private final long wallMillis;
    private final boolean isExpired;
    AtomicValue value;
    long tookNanos;

    Evaluation(Bytes key, List<AtomicCall> calls, AtomicValue stored, long wallMillis) {
        this.key = key;
        this.calls = calls;
        this.wallMillis = wallMillis;
        // Expiry is proposed like a removal, so that a slower clock cannot bring the value back.
        this.isExpired = stored.expiresAt() <= wallMillis;
        this.value = isExpired ? AtomicValue.ABSENT : stored;
    }

    boolean mayBlock() {
        return calls.stream().anyMatch(call -> call.mayBlock);
    }

    /** Changes that cancel each other out count too, since the later call sees the earlier one. */
    boolean hasChanges() {
        return isExpired || results.values().stream().anyMatch(Result::isChange);
    }

    /** Applies at least one call. Those that are left after a short time wait for the next round, as rivals do. */
    public void run(LongSupplier nanos) {
        long start = nanos.getAsLong();
        for (int index = 0; index < calls.size() && tookNanos < MAX_NANOS; index++) {
            AtomicCall call = calls.get(index);
            try {
                AtomicValue written = call.operation.apply(value, wallMillis);
                results.put(call, new Result(value, written, null));
                value = written == null ? value : written;
            } catch (Throwable error) { // it must not take the other calls with it
                results.put(call, new Result(value, null, error));
            }
            tookNanos = nanos.getAsLong() - start;
        }
    }
}
