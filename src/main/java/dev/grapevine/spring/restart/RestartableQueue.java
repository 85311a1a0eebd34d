package dev.grapevine.spring.restart;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.Serving;
import dev.grapevine.spring.support.JobTransactions;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A work queue that forwards to the application's current node, and takes part in its transactions. */
record RestartableQueue<T>(Supplier<WorkQueue<T>> queue, JobTransactions transactions) implements WorkQueue<T> {

    @Override
    public String name() {
        return queue.get().name();
    }

    @Override
    public Mono<Serving> work(Function<? super Job<T>, ? extends Publisher<?>> handler) {
        return queue.get().work(handler);
    }

    @Override
    public Mono<Serving> work(int concurrency, Function<? super Job<T>, ? extends Publisher<?>> handler) {
        return queue.get().work(concurrency, handler);
    }

    @Override
    public Mono<String> enqueue(T job) {
        return enqueue(job, JobOptions.defaults());
    }

    @Override
    public Mono<String> enqueue(T job, JobOptions options) {
        return transactions.enqueue(queue.get(), job, options);
    }

    @Override
    public Mono<PreparedJob> prepare(T job, JobOptions options) {
        return transactions.prepare(queue.get(), job, options);
    }

    @Override
    public Flux<String> enqueueAll(Publisher<? extends T> jobs) {
        return enqueueAll(jobs, job -> JobOptions.defaults());
    }

    @Override
    public Flux<String> enqueueAll(Publisher<? extends T> jobs, Function<? super T, JobOptions> options) {
        return stream(now -> transactions.enqueueAll(now, jobs, options));
    }

    @Override
    public Mono<Boolean> cancel(String id) {
        return transactions.change("cancel", name(), id, queue.get().cancel(id));
    }

    @Override
    public Flux<DeadJob<T>> deadJobs() {
        return stream(WorkQueue::deadJobs);
    }

    @Override
    public Flux<DeadJob<T>> newDeadJobs() {
        return stream(WorkQueue::newDeadJobs);
    }

    @Override
    public Mono<Boolean> retry(String id) {
        return transactions.retry(queue.get(), id);
    }

    @Override
    public Mono<Boolean> drop(String id) {
        return transactions.change("drop", name(), id, queue.get().drop(id));
    }

    @Override
    public QueueStats stats() {
        return queue.get().stats();
    }

    @Override
    public Mono<Void> send(T job) {
        return queue.get().send(job);
    }

    @Override
    public Mono<Void> send(T job, Headers headers) {
        return queue.get().send(job, headers);
    }

    @Override
    public Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs) {
        return stream(now -> now.sendAll(jobs));
    }

    @Override
    public Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs, Function<? super T, Headers> headers) {
        return stream(now -> now.sendAll(jobs, headers));
    }

    @Override
    public Flux<DeadLetter<T>> deadLetters() {
        return stream(WorkQueue::deadLetters);
    }

    @Override
    public long backlog() {
        return queue.get().backlog();
    }

    @Override
    public List<Member> workers() {
        return queue.get().workers();
    }

    /** Resolves the current node's queue for each subscriber. */
    private <R> Flux<R> stream(Function<WorkQueue<T>, Flux<R>> stream) {
        Flux<R> unused = stream.apply(queue.get()); // validates the arguments eagerly
        return Flux.defer(() -> stream.apply(queue.get()));
    }
}
