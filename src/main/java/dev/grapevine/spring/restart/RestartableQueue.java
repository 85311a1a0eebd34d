package dev.grapevine.spring.restart;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.Job;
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
