package dev.grapevine.spring.event;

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

    private static final ThreadLocal<List<Mono<Void>>> CURRENT = new ThreadLocal<>();

    private ListenerResults() {}

    /** Calls the listeners now. The result terminates when all of them have, and fails if one did. */
    static Mono<Void> await(Runnable listeners) {
        List<Mono<Void>> results = new ArrayList<>();
        List<Mono<Void>> outer = CURRENT.get();
        CURRENT.set(results);
        try {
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
        List<Mono<Void>> results = CURRENT.get();
        ReactiveAdapter adapter = results == null
                ? null
                : ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
        if (adapter == null) {
            return result;
        }
        Sinks.Empty<Void> done = Sinks.empty();
        results.add(done.asMono());
        return Flux.from(adapter.toPublisher(result))
                .doOnError(done::tryEmitError)
                .onErrorComplete() // it is counted and logged once, whereas Spring would log each
                .doFinally(end -> done.tryEmitEmpty());
    }
}
