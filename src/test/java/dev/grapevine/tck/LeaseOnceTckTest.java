package dev.grapevine.tck;

import org.reactivestreams.Publisher;
import org.testng.annotations.Test;

/** {@code Leases.once()}, which is never empty. */
@Test
public class LeaseOnceTckTest extends LeaseTck<Boolean> {

    @Override
    public long maxElementsFromPublisher() {
        return 1;
    }

    @Override
    public Publisher<Boolean> createPublisher(long elements) {
        return leases().once("a", PATIENCE);
    }

    @Override
    public Publisher<Boolean> createFailedPublisher() {
        return unavailable().once("a", PATIENCE);
    }
}
