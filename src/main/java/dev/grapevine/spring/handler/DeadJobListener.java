package dev.grapevine.spring.handler;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.WorkQueue;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** A {@link GrapevineDeadJobListener} method with its queue. */
record DeadJobListener(HandlerMethod method, WorkQueue<Object> queue, Function<Object, Publisher<?>> call) {

    private static final Logger LOG = LoggerFactory.getLogger(DeadJobListener.class);

    /** Listens until the current node stops. */
    Disposable subscribe() {
        return queue.newDeadJobs()
                .retryWhen(Retry.indefinitely()
                        .filter(Exceptions::isOverflow)
                        .doBeforeRetry(overflow ->
                                LOG.warn("{} is too slow and has missed dead letters, which are stored", method)))
                .concatMap(this::invoke)
                .subscribe(nothing -> {}, error -> LOG.error("{} receives no more dead letters", method, error));
    }

    private Mono<Void> invoke(DeadJob<Object> job) {
        return Mono.<Void>create(sink -> {
                    try {
                        sink.onCancel(Flux.from(call.apply(job)).subscribe(null, sink::error, sink::success));
                    } catch (Throwable fatal) { // Reactor throws a LinkageError or the like instead of signalling it
                        sink.error(fatal);
                    }
                })
                .doOnError(error -> LOG.error("{} failed for job '{}'", method, LogSanitizer.sanitize(job.id()), error))
                .onErrorComplete();
    }
}
