package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.replicated.Replicas;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code Leases.schedule()}: a task is due every millisecond, and the node leaves during the last wanted run. */
@Test
public class LeaseScheduleTckTest extends LeaseTck<ScheduledRun> {

    @Override
    protected boolean hasOptionalRules() {
        return false;
    }

    @Override
    public Publisher<ScheduledRun> createPublisher(long elements) {
        Grapevine node = node();
        AtomicLong runs = new AtomicLong();
        return node.leases(Replicas.all())
                .schedule(
                        "a",
                        after -> Optional.of(after.plusMillis(1)),
                        (lease, planned) -> runs.incrementAndGet() < elements ? Mono.empty() : node.leave());
    }
}
