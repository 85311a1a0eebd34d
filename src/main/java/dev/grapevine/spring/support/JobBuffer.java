package dev.grapevine.spring.support;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.spring.support.Transactions.End;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Holds one transaction's changes to work queues until it ends. Thread-safe. */
final class JobBuffer {

    private static final Logger LOG = LoggerFactory.getLogger(JobBuffer.class);
    private static final long MAX_BYTES = 64 << 20;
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
    record Change(String method, String queue, String id, long bytes, Mono<?> apply, Mono<?> ifCancelled) {

        private Change cancelled() {
            return new Change(method, queue, id, bytes, ifCancelled, ifCancelled);
        }

        @Override
        public String toString() {
            return method + " '" + LogSanitizer.sanitize(id) + "' in queue '" + queue + "'";
        }
    }

    private record Failure(Change change, Throwable error) {}

    private List<Change> changes = new ArrayList<>();
    private long bytes;
    private @Nullable End end;

    /**
     * Holds a change.
     *
     * @return false if the transaction has committed meanwhile, so that the caller must apply the change
     */
    synchronized boolean add(Change change) {
        if (end == End.COMMITTED) {
            return false;
        }
        if (end != null) {
            throw new IllegalStateException("Cannot " + change + ": its transaction has ended without a commit");
        }
        if (bytes + change.bytes() > MAX_BYTES) {
            throw new BacklogFullException("Cannot " + change + ": its transaction already holds " + changes.size()
                    + " jobs, and the limit is 64 MiB. Use several transactions, or call enqueueAll after the commit");
        }
        changes.add(change);
        bytes += change.bytes();
        return true;
    }

    synchronized int size() {
        return changes.size();
    }

    /** Discards the changes that were added since the buffer had the given size. */
    synchronized void truncate(int size) {
        while (changes.size() > size) {
            bytes -= changes.remove(changes.size() - 1).bytes();
        }
    }

    /**
     * Ends the buffer. After a commit, the result applies the changes in order. It logs failures instead of signalling
     * them, since an error would be taken for a rollback and make Spring skip other after-commit callbacks.
     */
    synchronized Mono<Void> end(End outcome) {
        List<Change> held = changes;
        changes = new ArrayList<>();
        end = end == null ? outcome : end;
        if (outcome == End.UNKNOWN && !held.isEmpty()) {
            LOG.error("The outcome of a transaction is unknown, so these calls were not made: {}", describe(held));
        }
        return outcome == End.COMMITTED && !held.isEmpty() ? apply(withoutCancelledJobs(held)) : Mono.empty();
    }

    /** The cancellations remain, since a job with the same id may be older than the transaction. */
    private static List<Change> withoutCancelledJobs(List<Change> held) {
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
    private static Mono<Void> apply(List<Change> held) {
        var failures = new ConcurrentLinkedQueue<Failure>();
        return Flux.fromIterable(held)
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

    private static String describe(List<Change> changes) {
        String more = changes.size() > MAX_LOGGED ? " and " + (changes.size() - MAX_LOGGED) + " more" : "";
        return changes.stream().limit(MAX_LOGGED).map(Change::toString).collect(Collectors.joining(", ", "", more));
    }
}
