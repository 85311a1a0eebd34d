package dev.grapevine.tck;

import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code Leases.tryRun()}, which is never empty. */
@Test
public class LeaseTryRunTckTest extends LeaseTck<Boolean> {

    @Override
    public long maxElementsFromPublisher() {
        return 1;
    }

    @Override
    public Publisher<Boolean> createPublisher(long elements) {
        return leases().tryRun("a", lease -> Mono.empty());
    }

    @Override
    public Publisher<Boolean> createFailedPublisher() {
        return unavailable().tryRun("a", lease -> Mono.empty());
    }
}
