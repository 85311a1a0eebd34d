package dev.grapevine.runtime.storage;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/** The calls that wait until the journal is stored up to a position, in order. Cancellation may come from any thread. */
final class WaitingWrites {

    private final Map<MonoSink<Void>, Long> calls = new LinkedHashMap<>();

    Mono<Void> await(long position) {
        return Mono.create(call -> {
            add(call, position);
            call.onCancel(() -> remove(call));
        });
    }

    private synchronized void add(MonoSink<Void> call, long position) {
        calls.put(call, position);
    }

    private synchronized void remove(MonoSink<Void> call) {
        calls.remove(call);
    }

    /** Removes and returns the calls that wait for a position or an earlier one. */
    synchronized List<MonoSink<Void>> takeUpTo(long position) {
        List<MonoSink<Void>> taken = new ArrayList<>();
        for (Iterator<Map.Entry<MonoSink<Void>, Long>> all = calls.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<MonoSink<Void>, Long> call = all.next();
            if (call.getValue() > position) {
                break;
            }
            taken.add(call.getKey());
            all.remove();
        }
        return taken;
    }
}
