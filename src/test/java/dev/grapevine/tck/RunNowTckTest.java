package dev.grapevine.tck;

import dev.grapevine.lease.Leases;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.replicated.Replicas;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@code Leases.runNow()}. A call emits two elements, so longer streams consist of several calls. */
@Test
public class RunNowTckTest extends NodeTck<ScheduledRun> {

    @Override
    public long maxElementsFromPublisher() {
        return 20;
    }

    @Override
    public Publisher<ScheduledRun> createPublisher(long elements) {
        Leases leases = node().leases(Replicas.all());
        AtomicInteger subscribers = new AtomicInteger();
        return Flux.defer(() -> {
            String name = "task-" + subscribers.incrementAndGet(); // concurrent calls for one task are refused
            leases.schedule(name, after -> Optional.empty(), (lease, planned) -> Mono.empty())
                    .subscribe();
            return leases.runNow(name).repeat().take(elements);
        });
    }

    @Override
    public Publisher<ScheduledRun> createFailedPublisher() {
        return node().leases(Replicas.all()).runNow("unknown");
    }
}
