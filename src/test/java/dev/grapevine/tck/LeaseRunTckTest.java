package dev.grapevine.tck;

import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code Leases.run()}. */
@Test
public class LeaseRunTckTest extends LeaseTck<String> {

    @Override
    public long maxElementsFromPublisher() {
        return 1;
    }

    @Override
    public Publisher<String> createPublisher(long elements) {
        return leases().run("a", PATIENCE, lease -> elements == 0 ? Mono.empty() : Mono.just("v"));
    }

    @Override
    public Publisher<String> createFailedPublisher() {
        return unavailable().run("a", PATIENCE, lease -> Mono.just("v"));
    }
}
