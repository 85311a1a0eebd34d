package dev.grapevine.runtime.limit;

import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.runtime.support.TaskDispatcher;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/** Continues callers on threads that they may block, now or after a delay that ends with the node. Thread-safe. */
final class BucketScheduler {

    private static final int MAX_THREADS = 1_024;

    final TaskDispatcher threads;

    private final BucketNode node;
    private final Set<MonoSink<Void>> delays = Collections.synchronizedSet(new LinkedHashSet<>());

    BucketScheduler(BucketNode node) {
        this.node = node;
        this.threads = new TaskDispatcher(node.threads(), MAX_THREADS);
    }

    long now() {
        return node.now();
    }

    /** Fails with {@link IllegalStateException} if the node is not bound, or stops. */
    Mono<Void> delay(long nanos) {
        return Mono.create(sink -> {
            delays.add(sink);
            Disposable timer = node.schedule(() -> threads.execute(sink::success), nanos);
            sink.onDispose(() -> delays.remove(sink));
            if (timer == null) {
                sink.error(new IllegalStateException("Cannot wait for a permit: the node is not running"));
            } else {
                sink.onCancel(timer);
            }
        });
    }

    void close() {
        List.copyOf(delays).forEach(sink -> threads.execute(() -> sink.error(StoppedErrors.create())));
    }
}
