package dev.grapevine.tck;

import dev.grapevine.lease.Leases;
import java.util.concurrent.atomic.AtomicLong;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;

/** {@code Leases.lead()}, which emits the values of its work. */
@Test
public class LeaseLeadTckTest extends LeaseTck<String> {

    @Override
    public Publisher<String> createPublisher(long elements) {
        Leases leases = leases();
        // The kit's simultaneous subscribers would wait for each other under one name.
        AtomicLong names = new AtomicLong();
        return Flux.defer(() -> leases.lead(
                "a" + names.incrementAndGet(), lease -> Flux.just("v").repeat().take(elements)));
    }

    @Override
    public Publisher<String> createFailedPublisher() {
        return leases().lead("a", lease -> Flux.error(new IllegalStateException("work")));
    }
}
