package dev.grapevine.spring.restart;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.membership.Member;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Leases that forward to the application's current node. */
record RestartableLeases(NodeScoped<Leases> leases) implements Leases {

    @Override
    public Replicas rule() {
        return leases.get().rule();
    }

    @Override
    public <T> Flux<T> lead(String name, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return leases.stream(now -> now.lead(name, work));
    }

    @Override
    public <T> Mono<T> run(String name, Duration wait, Function<? super Lease, ? extends Mono<? extends T>> work) {
        return leases.get().run(name, wait, work);
    }

    @Override
    public Mono<Boolean> tryRun(String name, Function<? super Lease, ? extends Publisher<?>> work) {
        return leases.get().tryRun(name, work);
    }

    @Override
    public Mono<Boolean> once(String name, Duration duration) {
        return leases.get().once(name, duration);
    }

    @Override
    public Mono<Void> resetOnce(String name) {
        return leases.get().resetOnce(name);
    }

    @Override
    public Flux<ScheduledRun> schedule(
            String name, Schedule schedule, BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task) {
        return leases.stream(now -> now.schedule(name, schedule, task));
    }

    @Override
    public Flux<ScheduledRun> schedule(
            String name,
            Schedule schedule,
            TaskOptions options,
            BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task) {
        return leases.stream(now -> now.schedule(name, schedule, options, task));
    }

    @Override
    public Flux<ScheduledRun> runNow(String name) {
        return leases.get().runNow(name);
    }

    @Override
    public Optional<ScheduledRun> lastRun(String name) {
        return leases.get().lastRun(name);
    }

    @Override
    public Optional<Member> holder(String name) {
        return leases.get().holder(name);
    }

    @Override
    public Flux<Optional<Member>> holders(String name) {
        return leases.stream(now -> now.holders(name));
    }

    @Override
    public Leases withLeaseTime(Duration leaseTime) {
        return new RestartableLeases(leases.then(now -> now.withLeaseTime(leaseTime)));
    }

    @Override
    public Leases withGracePeriod(Duration gracePeriod) {
        return new RestartableLeases(leases.then(now -> now.withGracePeriod(gracePeriod)));
    }

    @Override
    public Leases withReleaseDelay(Duration releaseDelay) {
        return new RestartableLeases(leases.then(now -> now.withReleaseDelay(releaseDelay)));
    }
}
