package dev.grapevine.runtime.call;

import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.jobs.DeadEntry;
import dev.grapevine.queue.BacklogFullException;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The backlog and the dead letters of one queue at its sender, shared by all handles of the name. Thread-safe. */
final class QueueState<T> {

    final CallName name;

    /** The name of the codec. */
    final String format;

    /** Functions, because a stored job is decoded on the subscriber's thread. */
    final DeadLetterStream<Function<StoredQueue<T>, @Nullable DeadLetter<T>>> deadLetters;

    final DeadLetterStream<DeadEntry> deadJobs;
    final LogThrottle deadJobWarnings = new LogThrottle();

    private final CallContext context;
    private final AtomicLong jobs = new AtomicLong();
    private final QueueCapacity capacity;
    private final Runnable onChange = this::changed;
    final DeadLetterLog log;

    /** The sources of {@code sendAll}. Guarded by this object. */
    private final Set<JobSource<T>> sources = new LinkedHashSet<>();

    QueueState(CallContext context, CallName name, String format, QueueCapacity capacity) {
        this.capacity = capacity;
        this.context = context;
        this.name = name;
        this.format = format;
        this.deadLetters = new DeadLetterStream<>(context.deadLetters());
        this.deadJobs = new DeadLetterStream<>(context.deadLetters());
        this.log = new DeadLetterLog(context, name);
    }

    long jobs() {
        return jobs.get();
    }

    long bytes() {
        return capacity.used(name.name());
    }

    /**
     * Counts a job until it is {@linkplain #release released}.
     *
     * @throws BacklogFullException if the job would exceed the limit, and is not the only one
     */
    void acquire(long size, long limit) {
        if (!capacity.tryAdd(name.name(), size, limit)) {
            throw new BacklogFullException("The backlog of " + name + " is full: " + jobs.get()
                    + " unfinished jobs take " + bytes() + " of " + limit + " bytes"
                    + (context.respondersOf(name).isEmpty() ? ", and the queue has no worker" : "")
                    + ". Use sendAll, which waits for capacity, or QueueOptions.withBacklogBytes");
        }
        jobs.incrementAndGet();
    }

    void release(long size) {
        jobs.decrementAndGet();
        capacity.add(name.name(), -size);
        reportAfterStep();
    }

    void reportAfterStep() {
        context.gateway().afterStep(onChange);
    }

    private void changed() {
        context.observer().jobBacklogChanged(name.name(), jobs.get(), bytes());
        sources().forEach(JobSource::resume);
    }

    private synchronized List<JobSource<T>> sources() {
        return List.copyOf(sources);
    }

    synchronized void add(JobSource<T> source) {
        sources.add(source);
    }

    synchronized void remove(JobSource<T> source) {
        sources.remove(source);
    }

    void giveUp(DeadLetter<T> letter) {
        log.add(letter);
        deadLetters.emit(queue -> letter);
    }

    void giveUp(DeadEntry letter) {
        deadJobs.emit(letter);
        deadLetters.emit(queue -> queue.deadLetter(letter));
    }

    void close() {
        log.close();
        deadLetters.complete();
        deadJobs.complete();
        sources().forEach(source -> source.stop(StoppedErrors.create()));
    }
}
