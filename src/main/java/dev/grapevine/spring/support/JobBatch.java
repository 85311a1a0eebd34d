package dev.grapevine.spring.support;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.replicated.NotConfirmedException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Makes the calls of work queues that a committed transaction has held. */
final class JobBatch {

    private static final Logger LOG = LoggerFactory.getLogger(JobBatch.class);
    private static final int MAX_IN_FLIGHT = 4_096;
    private static final int MAX_LOGGED = 100;

    /**
     * A call of a queue that waits for the commit.
     *
     * @param method the name of the queue's method
     * @param bytes the approximate heap that the change takes
     * @param apply makes the call on subscription
     * @param ifCancelled replaces the call if the transaction goes on to cancel the job, which must not start meanwhile
     */
    record Change(String method, String queue, String id, long bytes, Mono<?> apply, Mono<?> ifCancelled)
            implements TransactionBuffer.Entry {

        private Change cancelled() {
            return new Change(method, queue, id, bytes, ifCancelled, ifCancelled);
        }

        @Override
        public String toString() {
            return method + " '" + LogSanitizer.sanitize(id) + "' in queue '" + queue + "'";
        }
    }

    private record Failure(Change change, Throwable error) {}

    private JobBatch() {}

    /** The cancellations remain, since a job with the same id may be older than the transaction. */
    private static List<Change> withoutCancelledJobs(List<Change> changes) {
        List<Change> held = new ArrayList<>(changes);
        Set<List<String>> cancelled = new HashSet<>();
        for (int i = held.size() - 1; i >= 0; i--) {
            Change change = held.get(i);
            List<String> job = List.of(change.queue(), change.id());
            if (change.method().equals("cancel")) {
                cancelled.add(job);
            } else if (cancelled.contains(job)) {
                held.set(i, change.cancelled());
            }
        }
        return held;
    }

    /** Calls of one method are pipelined. Others wait, so that a cancel and an enqueue of one id keep their order. */
    static Mono<Void> apply(List<Change> held) {
        var failures = new ConcurrentLinkedQueue<Failure>();
        return Flux.fromIterable(withoutCancelledJobs(held))
                .bufferUntilChanged(Change::method)
                .concatMap(run -> Flux.fromIterable(run)
                        .flatMap(
                                change -> Mono.when(change.apply())
                                        .doOnError(error -> failures.add(new Failure(change, error)))
                                        .onErrorComplete(),
                                MAX_IN_FLIGHT))
                .then(Mono.fromRunnable(() -> report(List.copyOf(failures))));
    }

    /** An unconfirmed change is not repeated: this member has it and keeps replicating it, and its job may have run. */
    private static void report(List<Failure> failures) {
        var byKind = failures.stream()
                .collect(Collectors.partitioningBy(failure -> failure.error() instanceof NotConfirmedException));
        byKind.forEach((unconfirmed, some) -> {
            if (some.isEmpty()) {
                return;
            }
            String calls = describe(some.stream().map(Failure::change).toList());
            Throwable first = some.get(0).error();
            if (unconfirmed) {
                LOG.warn("A transaction has committed, but no other member has confirmed: {}", calls, first);
            } else {
                LOG.error("A transaction has committed, but these calls failed: {}", calls, first);
            }
        });
    }

    static String describe(List<Change> changes) {
        String more = changes.size() > MAX_LOGGED ? " and " + (changes.size() - MAX_LOGGED) + " more" : "";
        return changes.stream().limit(MAX_LOGGED).map(Change::toString).collect(Collectors.joining(", ", "", more));
    }
}
