package dev.grapevine.observe;

import java.util.Objects;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Does work within a span. Unlike {@code Mono.defer}, it also keeps the scope open while it subscribes to the work. */
final class TracedWork extends Mono<Void> {

    private final Supplier<TraceSpan> start;
    private final Supplier<? extends Publisher<?>> work;

    TracedWork(Supplier<TraceSpan> start, Supplier<? extends Publisher<?>> work) {
        this.start = start;
        this.work = Objects.requireNonNull(work, "work");
    }

    @Override
    public void subscribe(CoreSubscriber<? super Void> actual) {
        TraceSpan span = start.get();
        if (span == TraceSpan.NONE) {
            invoke().subscribe(actual);
            return;
        }
        try (TraceSpan.Scope ignored = span.open()) {
            span.endWith(invoke()).contextWrite(span::addTo).subscribe(actual);
        } catch (RuntimeException | Error fatal) {
            span.fail(fatal);
            throw fatal;
        }
    }

    private Mono<Void> invoke() {
        try {
            Publisher<?> result = Objects.requireNonNull(work.get(), "The handler returned null");
            return result instanceof Mono<?> single
                    ? single.then()
                    : Flux.from(result).then();
        } catch (OutOfMemoryError memory) { // not caused by the message
            throw memory;
        } catch (Throwable thrown) {
            return Mono.error(thrown);
        }
    }
}
