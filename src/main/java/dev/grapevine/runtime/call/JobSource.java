package dev.grapevine.runtime.call;

import dev.grapevine.header.Headers;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/**
 * Subscribes to the source of a {@code sendAll} call. It requests one job at a time, because the size of the next one
 * is unknown, and leaves half of the backlog to single calls.
 */
final class JobSource<T> extends BaseSubscriber<T> implements JobCall.Listener<T> {

    /** The limit for jobs that are unfinished, or whose dead letters the subscriber has not taken. */
    private static final int MAX_OPEN = 8_192;

    private final QueueView<T> queue;
    private final Function<? super T, Headers> headers;
    private final CallGateway gateway;
    private final Context subscriberContext;
    private final long bulk;

    // Guarded by this object.
    private final Sinks.Many<DeadLetter<T>> deadLetters = Sinks.many().unicast().onBackpressureBuffer();
    private final Set<JobCall<T>> unfinished = new LinkedHashSet<>();
    private int unconsumed;
    private boolean isPaused;
    private boolean isDone;
    private @Nullable Throwable failure;

    JobSource(QueueView<T> queue, Function<? super T, Headers> headers, Context subscriberContext) {
        this.queue = queue;
        this.headers = headers;
        this.gateway = queue.context.gateway();
        this.subscriberContext = subscriberContext;
        this.bulk = gateway.nextId();
    }

    Flux<DeadLetter<T>> deadLetters() {
        return queue.context.deadLetters().deliver(deadLetters.asFlux(), Integer.MAX_VALUE); // bounded by MAX_OPEN
    }

    void start(Publisher<? extends T> jobs) {
        queue.state.add(this);
        if (gateway.isClosed()) {
            stop(StoppedErrors.create());
            return;
        }
        try {
            jobs.subscribe(this);
        } catch (RuntimeException error) {
            stop(error);
        }
    }

    @Override
    public Context currentContext() {
        return subscriberContext;
    }

    /** Requests on another thread, because a synchronous source may never return. */
    @Override
    protected void hookOnSubscribe(Subscription subscription) {
        gateway.signals.execute(this::requestNext);
    }

    private void requestNext() {
        synchronized (this) {
            isPaused = !hasRoom();
            if (isPaused || isDone) {
                return;
            }
        }
        request(1);
    }

    private boolean hasRoom() {
        return unfinished.size() + unconsumed < MAX_OPEN && queue.state.bytes() <= queue.options.backlogBytes() / 2;
    }

    void resume() {
        synchronized (this) {
            if (!isPaused || !hasRoom()) {
                return;
            }
            isPaused = false;
        }
        gateway.signals.execute(this::requestNext);
    }

    @Override
    protected void hookOnNext(T value) {
        try {
            queue.handlers.checkAccepting(subscriberContext);
        } catch (IllegalStateException stopped) {
            reject(value, stopped);
            stop(stopped);
            return;
        }
        try {
            submit(queue.prepare(value, headers.apply(value), bulk, false, this));
        } catch (RuntimeException unencodable) {
            reject(value, unencodable);
        }
        requestNext();
    }

    private void submit(JobCall<T> job) {
        boolean isLate;
        synchronized (this) {
            isLate = isDone;
            unfinished.add(job);
        }
        if (isLate) {
            job.cancel(gateway);
        }
        gateway.submit(job);
    }

    private void reject(T value, RuntimeException error) {
        DeadLetter<T> letter = new DeadLetter<>(queue.name(), value, 0, error, Headers.EMPTY);
        queue.state.giveUp(letter);
        queue.context.observer().jobEnded(queue.name(), CallOutcome.NO_RESPONDER, 0);
        emit(letter);
    }

    private synchronized void emit(DeadLetter<T> letter) {
        unconsumed++;
        deadLetters.tryEmitNext(letter);
    }

    void consumed() {
        synchronized (this) {
            unconsumed--;
        }
        resume();
    }

    @Override
    public synchronized void ended(JobCall<T> job, @Nullable DeadLetter<T> letter) {
        unfinished.remove(job);
        if (letter != null) {
            emit(letter);
        }
        terminateIfFinished();
    }

    @Override
    protected void hookOnComplete() {
        finish(null);
    }

    @Override
    protected void hookOnError(Throwable error) {
        finish(error);
    }

    /** Takes no more jobs, and fails once the unfinished ones have ended. */
    void stop(Throwable error) {
        finish(error);
        gateway.signals.execute(this::cancel);
    }

    /** Handles the subscriber's cancellation. */
    void withdraw() {
        List<JobCall<T>> jobs;
        synchronized (this) {
            isDone = true;
            jobs = List.copyOf(unfinished);
        }
        queue.state.remove(this);
        cancel();
        jobs.forEach(job -> job.cancel(gateway));
    }

    private void finish(@Nullable Throwable error) {
        queue.state.remove(this);
        synchronized (this) {
            if (!isDone) {
                isDone = true;
                failure = error;
                terminateIfFinished();
            }
        }
    }

    private void terminateIfFinished() {
        if (isDone && unfinished.isEmpty()) {
            if (failure == null) {
                deadLetters.tryEmitComplete();
            } else {
                deadLetters.tryEmitError(failure);
            }
        }
    }
}
