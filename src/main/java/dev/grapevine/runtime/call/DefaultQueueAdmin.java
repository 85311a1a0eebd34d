package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.queue.QueueAdmin;
import dev.grapevine.replicated.NotConfirmedException;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Changes stored jobs by their ids; {@code loop} throws unless the node is running. */
record DefaultQueueAdmin(CallContext context, Supplier<JobLoop> loop, CallName name) implements QueueAdmin {

    /** Each batch waits for its second copy, which leaves the event loop and the links to other work. */
    private static final int BATCH = 256;

    @Override
    public Mono<List<JobInfo>> jobs(JobInfo.State state) {
        Objects.requireNonNull(state, "state");
        return Mono.<List<JobInfo>>fromSupplier(() -> new JobListing(loop.get(), name.name(), state))
                .subscribeOn(Schedulers.fromExecutor(context.gateway().signals));
    }

    @Override
    public Mono<Boolean> retry(String id) {
        return change(id, JobCore::retry);
    }

    @Override
    public Mono<Boolean> runNow(String id) {
        return change(id, JobCore::runNow);
    }

    @Override
    public Mono<Boolean> drop(String id) {
        return change(id, (core, key) -> core.remove(key, true));
    }

    @Override
    public Mono<Boolean> cancel(String id) {
        return change(id, (core, key) -> core.remove(key, false));
    }

    @Override
    public Mono<Long> retryAll() {
        return change(deadIds(), JobCore::retry);
    }

    @Override
    public Mono<Long> dropAll() {
        return change(deadIds(), (core, key) -> core.remove(key, true));
    }

    private Flux<String> deadIds() {
        return jobs(JobInfo.State.DEAD).flatMapMany(Flux::fromIterable).map(JobInfo::id);
    }

    private Mono<Boolean> change(String id, BiPredicate<JobCore, Bytes> action) {
        return change(Flux.just(Objects.requireNonNull(id, "id")), action).map(changed -> changed > 0);
    }

    /** A job may be on its way to this member, and the change must reach its owner, whichever member that is. */
    private Mono<Long> change(Flux<String> ids, BiPredicate<JobCore, Bytes> action) {
        return Mono.defer(() -> {
            JobLoop running = loop.get();
            return running.agree()
                    .thenMany(ids.map(id -> JobFormat.key(name.name(), id)).buffer(BATCH))
                    .concatMap(keys -> running.<Long>write(name.name(), 0, core -> {
                        long changed = keys.stream()
                                .filter(key -> action.test(core, key))
                                .count();
                        return changed == 0 ? null : changed;
                    }))
                    .reduce(Long::sum)
                    .delayUntil(changed -> running.agree())
                    .defaultIfEmpty(0L)
                    .onErrorMap(NotConfirmedException.class, error -> unconfirmed("The change of a job", error));
        });
    }

    NotConfirmedException unconfirmed(String subject, NotConfirmedException error) {
        return new NotConfirmedException(
                subject + " of " + name + " may take effect, but no second member has confirmed it",
                error.confirmed(),
                error.needed());
    }

    @Override
    public List<Member> workers() {
        return context.respondersOf(name);
    }
}
