package dev.grapevine.spring.restart;

import dev.grapevine.membership.Member;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.queue.QueueAdmin;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Forwards to the application's current node. */
@NullMarked
record RestartableQueueAdmin(NodeScoped<QueueAdmin> admin) implements QueueAdmin {

    @Override
    public Mono<List<JobInfo>> jobs(JobInfo.State state) {
        return admin.get().jobs(state);
    }

    @Override
    public Mono<Boolean> retry(String id) {
        return admin.get().retry(id);
    }

    @Override
    public Mono<Boolean> runNow(String id) {
        return admin.get().runNow(id);
    }

    @Override
    public Mono<Boolean> drop(String id) {
        return admin.get().drop(id);
    }

    @Override
    public Mono<Boolean> cancel(String id) {
        return admin.get().cancel(id);
    }

    @Override
    public Mono<Long> retryAll() {
        return admin.get().retryAll();
    }

    @Override
    public Mono<Long> dropAll() {
        return admin.get().dropAll();
    }

    @Override
    public List<Member> workers() {
        return admin.get().workers();
    }
}
