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
import java.util.List;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A work queue that forwards to the application's current node. */
record RestartableQueue<T>(NodeScoped<WorkQueue<T>> queue) implements WorkQueue<T> {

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
        return queue.get().enqueue(job);
    }

    @Override
    public Mono<String> enqueue(T job, JobOptions options) {
        return queue.get().enqueue(job, options);
    }

    @Override
    public PreparedJob prepare(T job, JobOptions options) {
        return queue.get().prepare(job, options);
    }

    @Override
    public Flux<String> enqueueAll(Publisher<? extends T> jobs) {
        return queue.stream(now -> now.enqueueAll(jobs));
    }

    @Override
    public Flux<String> enqueueAll(Publisher<? extends T> jobs, Function<? super T, JobOptions> options) {
        return queue.stream(now -> now.enqueueAll(jobs, options));
    }

    @Override
    public Mono<Boolean> cancel(String id) {
        return queue.get().cancel(id);
    }

    @Override
    public Flux<DeadJob<T>> deadJobs() {
        return queue.stream(WorkQueue::deadJobs);
    }

    @Override
    public Flux<DeadJob<T>> newDeadJobs() {
        return queue.stream(WorkQueue::newDeadJobs);
    }

    @Override
    public Mono<Boolean> retry(String id) {
        return queue.get().retry(id);
    }

    @Override
    public Mono<Boolean> drop(String id) {
        return queue.get().drop(id);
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
        return queue.stream(now -> now.sendAll(jobs));
    }

    @Override
    public Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs, Function<? super T, Headers> headers) {
        return queue.stream(now -> now.sendAll(jobs, headers));
    }

    @Override
    public Flux<DeadLetter<T>> deadLetters() {
        return queue.stream(WorkQueue::deadLetters);
    }

    @Override
    public long backlog() {
        return queue.get().backlog();
    }

    @Override
    public List<Member> workers() {
        return queue.get().workers();
    }
}
