package dev.grapevine.spring.event;

import dev.grapevine.observe.TraceSpan;
import java.util.ArrayList;
import java.util.List;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Collects the asynchronous results of the listeners of a remote event, which Spring subscribes to but does not wait
 * for.
 */
final class ListenerResults {

    private record Pending(List<Mono<Void>> results, TraceSpan span) {}

    private static final ThreadLocal<Pending> CURRENT = new ThreadLocal<>();

    private ListenerResults() {}

    /** Calls the listeners now, within a span. The result terminates when all of them have, and fails if one did. */
    static Mono<Void> await(Runnable listeners, TraceSpan span) {
        List<Mono<Void>> results = new ArrayList<>();
        Pending outer = CURRENT.get();
        CURRENT.set(new Pending(results, span));
        try (TraceSpan.Scope ignored = span.open()) {
            listeners.run();
        } catch (Throwable thrown) {
            results.add(Mono.error(thrown));
        } finally {
            CURRENT.set(outer);
        }
        return results.size() == 1 ? results.get(0) : Mono.whenDelayError(results);
    }

    /**
     * Returns what Spring is to handle in place of a listener's result. Outside of {@link #await} that is the result
     * itself.
     */
    static Object track(Object result) {
        Pending pending = CURRENT.get();
        ReactiveAdapter adapter = pending == null
                ? null
                : ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
        if (adapter == null) {
            return result;
        }
        Sinks.Empty<Void> done = Sinks.empty();
        pending.results().add(done.asMono());
        Flux<Object> work = Flux.from(adapter.toPublisher(result));
        TraceSpan span = pending.span();
        return (span == TraceSpan.NONE ? work : work.contextWrite(span::addTo))
                .doOnError(done::tryEmitError)
                .onErrorComplete() // it is counted and logged once, whereas Spring would log each
                .doFinally(end -> done.tryEmitEmpty());
    }
}
