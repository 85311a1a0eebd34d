package dev.grapevine.runtime.lease;

import dev.grapevine.lease.LeaseLostException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;

/** The branches of some work that only the end of its lease can cancel. Thread-safe. */
@NullMarked
final class ProtectedBranches {

    private static final Logger log = LoggerFactory.getLogger(ProtectedBranches.class);

    private final LeaseName id;
    private final Set<Branch<?>> running = new LinkedHashSet<>();
    private final Sinks.Empty<Void> drained = Sinks.empty();
    private boolean isDraining;

    /** A branch that has timed out has cancelled a call of its own, whose end nobody reports. */
    private volatile boolean hasTimedOut;

    ProtectedBranches(LeaseName id) {
        this.id = id;
    }

    <T> Mono<T> protect(Mono<T> source) {
        return Mono.create(sink -> {
            Branch<T> branch = new Branch<>(sink);
            sink.onCancel(() -> branch.isAbandoned = true);
            if (!branch.isAbandoned && add(branch)) {
                source.onErrorComplete(error -> branch.isDisposed()).subscribe(branch);
            } else {
                sink.error(new LeaseLostException("The " + id + " ended before a protected branch started", null));
            }
        });
    }

    /** Refuses new branches once none runs, and completes then, unless one has timed out. */
    synchronized Mono<Void> drain() {
        isDraining = true;
        return running.isEmpty() && !hasTimedOut ? Mono.empty() : drained.asMono();
    }

    /** Cancels the running branches, and refuses new ones. */
    void cancel() {
        List<Branch<?>> unfinished;
        synchronized (this) {
            isDraining = true;
            unfinished = List.copyOf(running);
            running.clear();
        }
        for (Branch<?> branch : unfinished) {
            branch.dispose();
            branch.fail(new LeaseLostException("The " + id + " has ended, so a protected branch is cancelled", null));
        }
    }

    synchronized boolean isEmpty() {
        return running.isEmpty();
    }

    private synchronized boolean add(Branch<?> branch) {
        return !(isDraining && running.isEmpty()) && running.add(branch);
    }

    private void remove(Branch<?> branch) {
        boolean isDrained;
        synchronized (this) {
            isDrained = running.remove(branch) && isDraining && running.isEmpty();
        }
        if (isDrained && !hasTimedOut) {
            drained.tryEmitEmpty();
        }
    }

    /** Ends before it signals, so that work which ends with that signal is released without a wait. */
    private final class Branch<T> extends BaseSubscriber<T> {

        private final MonoSink<T> sink;
        private @Nullable T value;
        private volatile boolean isAbandoned;

        Branch(MonoSink<T> sink) {
            this.sink = sink;
        }

        @Override
        public Context currentContext() {
            return Context.of(sink.contextView());
        }

        @Override
        protected void hookOnNext(T next) {
            value = next;
        }

        @Override
        protected void hookOnComplete() {
            remove(this);
            sink.success(value);
        }

        @Override
        protected void hookOnError(Throwable error) {
            if (Failures.isTimeout(error)) {
                hasTimedOut = true;
            }
            remove(this);
            fail(error);
        }

        void fail(Throwable error) {
            if (isAbandoned) {
                log.warn("A protected branch under the {} failed after its work had stopped waiting", id, error);
            } else {
                sink.error(error);
            }
        }
    }
}
