package dev.grapevine.spring.support;

import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.spring.support.Transactions.End;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Holds one transaction's evictions, events and jobs until it ends, and then applies them in that order. Thread-safe.
 *
 * <p>A rollback, also one to a savepoint, withdraws events and jobs. Evictions are notified instead, since the local
 * cache has changed already.
 */
@NullMarked
public final class TransactionBuffer {

    private static final Logger LOG = LoggerFactory.getLogger(TransactionBuffer.class);
    private static final long MAX_JOB_BYTES = 64 << 20;

    interface Entry {}

    private record Eviction(Consumer<End> action, Mono<Void> confirmation, boolean isRolledBack) implements Entry {}

    private record Event(Runnable send) implements Entry {}

    private List<Entry> entries = new ArrayList<>();
    private long jobBytes;
    private @Nullable End end;
    private volatile int suspensions;
    private volatile Duration timeout = JobTransactions.TIMEOUT;

    TransactionBuffer() {}

    /**
     * Holds an eviction. One that is added repeatedly runs once.
     *
     * @param action receives the outcome
     * @param confirmation follows the action, and delays the end of the transaction. Each instance is awaited once
     */
    public void addEviction(Consumer<End> action, Mono<Void> confirmation) {
        End outcome = add(new Eviction(action, confirmation, false));
        if (outcome != null) {
            action.accept(outcome);
        }
    }

    /**
     * Holds an event.
     *
     * @param send is called after the commit
     */
    public void addEvent(Runnable send) {
        if (add(new Event(send)) == End.COMMITTED) {
            send.run();
        }
    }

    /**
     * Holds a call of a queue, for which a blocking transaction waits up to the timeout.
     *
     * @return false if the transaction has committed meanwhile, so that the caller must make the call
     */
    synchronized boolean addJob(JobBatch.Change change, Duration timeout) {
        if (end == End.COMMITTED) {
            return false;
        }
        if (end != null) {
            throw new IllegalStateException("Cannot " + change + ": its transaction has ended without a commit");
        }
        if (jobBytes + change.bytes() > MAX_JOB_BYTES) {
            throw new BacklogFullException("Cannot " + change + ": its transaction already holds "
                    + select(entries, JobBatch.Change.class).size()
                    + " jobs, and the limit is 64 MiB. Use several transactions, or call enqueueAll after the commit");
        }
        this.timeout = timeout;
        jobBytes += change.bytes();
        entries.add(change);
        return true;
    }

    /** Returns the outcome instead if the transaction has ended. */
    private synchronized @Nullable End add(Entry entry) {
        if (end == null) {
            entries.add(entry);
        }
        return end;
    }

    /** {@return how often the transaction was suspended. What runs meanwhile does not share its outcome} */
    public int suspensions() {
        return suspensions;
    }

    synchronized void suspend() {
        suspensions++;
    }

    Duration timeout() {
        return timeout;
    }

    synchronized int savepoint() {
        return entries.size();
    }

    /** Evictions also run now, so that the rest of the transaction does not read what it has rolled back. */
    void rollBackTo(int savepoint) {
        withdraw(savepoint).forEach(eviction -> attempt(() -> eviction.action().accept(End.ROLLED_BACK)));
    }

    private synchronized List<Eviction> withdraw(int savepoint) {
        List<Entry> later = entries.subList(Math.min(savepoint, entries.size()), entries.size());
        List<Eviction> evictions = select(later, Eviction.class);
        select(later, JobBatch.Change.class).forEach(change -> jobBytes -= change.bytes());
        later.clear();
        evictions.forEach(eviction -> entries.add(new Eviction(eviction.action(), eviction.confirmation(), true)));
        return evictions;
    }

    /**
     * Applies the entries, and returns the wait for the cluster. Failures are logged, since an error would be taken for
     * a rollback and make Spring skip other after-commit callbacks.
     */
    Mono<Void> end(End outcome, ContextView subscriber) {
        List<Entry> held;
        synchronized (this) {
            held = entries;
            entries = new ArrayList<>();
            end = end == null ? outcome : end;
        }
        Set<Mono<Void>> waits = new LinkedHashSet<>();
        for (Eviction eviction : new LinkedHashSet<>(select(held, Eviction.class))) {
            attempt(() -> eviction.action().accept(eviction.isRolledBack() ? End.ROLLED_BACK : outcome));
            waits.add(eviction.confirmation());
        }
        List<Event> events = select(held, Event.class);
        List<JobBatch.Change> jobs = select(held, JobBatch.Change.class);
        if (outcome == End.COMMITTED) {
            EvictingCall.runIn(subscriber, () -> events.forEach(event -> attempt(event.send())));
            waits.add(JobBatch.apply(jobs));
        } else if (outcome == End.UNKNOWN && !(events.isEmpty() && jobs.isEmpty())) {
            LOG.error(
                    "The outcome of a transaction is unknown, so {} events were not sent, and these calls were not made: {}",
                    events.size(),
                    JobBatch.describe(jobs));
        }
        return Mono.when(waits);
    }

    private static void attempt(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException failure) {
            LOG.error("An eviction or an event failed after its transaction", failure);
        }
    }

    private static <E extends Entry> List<E> select(List<Entry> entries, Class<E> type) {
        return entries.stream().filter(type::isInstance).map(type::cast).toList();
    }
}
