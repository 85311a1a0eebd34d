package dev.grapevine.spring.support;

import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.spring.support.JobBatch.Change;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Defers the changes to a work queue until the transaction of their subscriber, if any, has committed.
 *
 * <p>This covers all queues of the auto-configured node, and the queue beans of any other node.
 *
 * <ul>
 *   <li>A transaction's jobs count toward the queue's capacity only after the commit, so they may exceed it. The jobs
 *       of {@code enqueueAll} count as single jobs.
 *   <li>Once a transaction holds 64 MiB of jobs, the next job fails with {@code BacklogFullException}.
 *   <li>Under {@code REQUIRES_NEW}, jobs follow the inner transaction. Under {@code NOT_SUPPORTED}, they are enqueued
 *       immediately.
 *   <li>If a blocking transaction has waited 30 s or runs on a non-blocking thread, its method returns, and the jobs
 *       are enqueued in the background.
 * </ul>
 */
public final class JobTransactions {

    /** How long a blocking transaction waits for its jobs after the commit. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The approximate heap size of a change other than a job. */
    private static final int CHANGE_BYTES = 512;

    private final Supplier<GrapevineTracing> tracing;
    private final Duration timeout;

    /**
     * Creates the support.
     *
     * @param tracing supplies the node's tracing
     * @param timeout how long a blocking transaction waits for its jobs after the commit
     */
    public JobTransactions(Supplier<GrapevineTracing> tracing, Duration timeout) {
        this.tracing = tracing;
        this.timeout = timeout;
    }

    /**
     * Enqueues a job. In a transaction, the job is checked and its id is emitted immediately.
     *
     * @param queue the node's queue
     * @param job the job
     * @param options the options
     * @param <T> the job type
     * @return the id
     */
    public <T> Mono<String> enqueue(WorkQueue<T> queue, T job, JobOptions options) {
        Mono<String> direct = queue.enqueue(job, options);
        return Mono.deferContextual(subscriber -> {
            TransactionBuffer buffer = Transactions.current(subscriber);
            return buffer == null
                    ? direct
                    : queue.prepare(job, options)
                            .flatMap(prepared ->
                                    hold(buffer, queue, prepared, tracing.get().capture(subscriber)));
        });
    }

    /**
     * Enqueues the jobs of a source, which may emit on any thread.
     *
     * @param queue the node's queue
     * @param jobs the source
     * @param options returns the options of a job
     * @param <T> the job type
     * @return the ids
     */
    public <T> Flux<String> enqueueAll(
            WorkQueue<T> queue, Publisher<? extends T> jobs, Function<? super T, JobOptions> options) {
        Flux<String> direct = queue.enqueueAll(jobs, options);
        return Flux.deferContextual(subscriber -> {
            TransactionBuffer buffer = Transactions.current(subscriber);
            if (buffer == null) {
                return direct;
            }
            ContextView trace = tracing.get().capture(subscriber);
            return Flux.<T>from(jobs).concatMap(job -> queue.prepare(job, options.apply(job))
                    .flatMap(prepared -> hold(buffer, queue, prepared, trace)));
        });
    }

    /**
     * Prepares a job that follows the transaction in which it is enqueued.
     *
     * @param queue the node's queue
     * @param job the job
     * @param options the options
     * @param <T> the job type
     * @return the prepared job
     */
    public <T> Mono<PreparedJob> prepare(WorkQueue<T> queue, T job, JobOptions options) {
        return queue.prepare(job, options)
                .map(prepared -> new TransactionalJob(prepared.id(), prepared.bytes(), enqueue(queue, prepared)));
    }

    private record TransactionalJob(String id, long bytes, Mono<String> enqueue) implements PreparedJob {}

    private Mono<String> enqueue(WorkQueue<?> queue, PreparedJob job) {
        return Mono.deferContextual(subscriber -> {
            TransactionBuffer buffer = Transactions.current(subscriber);
            return buffer == null
                    ? job.enqueue()
                    : hold(buffer, queue, job, tracing.get().capture(subscriber));
        });
    }

    private Mono<String> hold(TransactionBuffer buffer, WorkQueue<?> queue, PreparedJob job, ContextView trace) {
        Mono<String> apply = Mono.defer(job::enqueue).contextWrite(trace);
        return buffer.addJob(new Change("enqueue", queue.name(), job.id(), job.bytes(), apply, Mono.empty()), timeout)
                ? Mono.just(job.id())
                : apply;
    }

    /**
     * Cancels or drops a job. In a transaction, the result is not known yet, and true is emitted.
     *
     * @param method the name of the queue's method, for the log
     * @param queue the name of the queue
     * @param id the id of the job
     * @param call makes the call on subscription
     * @return the result
     */
    public Mono<Boolean> change(String method, String queue, String id, Mono<Boolean> call) {
        return change(method, queue, id, call, call);
    }

    /**
     * Retries a dead letter, like {@link #change}. If the transaction then cancels the job, the letter is dropped.
     *
     * @param queue the node's queue
     * @param id the id of the job
     * @return the result
     */
    public Mono<Boolean> retry(WorkQueue<?> queue, String id) {
        return change("retry", queue.name(), id, queue.retry(id), queue.drop(id));
    }

    private Mono<Boolean> change(String method, String queue, String id, Mono<Boolean> call, Mono<?> ifCancelled) {
        Change change = new Change(method, queue, Objects.requireNonNull(id, "id"), CHANGE_BYTES, call, ifCancelled);
        return Mono.deferContextual(subscriber -> {
            TransactionBuffer buffer = Transactions.current(subscriber);
            return buffer != null && buffer.addJob(change, timeout) ? Mono.just(true) : call;
        });
    }
}
