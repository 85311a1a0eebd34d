package dev.grapevine;

import java.util.function.IntFunction;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** Makes calls from several threads at once. */
public final class ConcurrentCalls {

    private static final int THREADS = 8;

    private ConcurrentCalls() {}

    /** Makes the calls numbered from 0 to {@code count - 1}, with at most {@code inFlight} of them open. */
    public static <T> Flux<T> of(int count, int inFlight, IntFunction<Publisher<T>> call) {
        return Flux.range(0, THREADS).flatMap(thread -> Flux.range(0, count)
                .filter(number -> number % THREADS == thread)
                .subscribeOn(Schedulers.boundedElastic())
                .flatMap(call::apply, inFlight / THREADS));
    }
}
