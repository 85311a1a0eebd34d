package dev.grapevine.tck;

import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;

/** {@code Service.stream()} with a remote responder; an oversized request fails without any demand. */
@Test
public class ServiceStreamTckTest extends ServiceTck<String> {

    public ServiceStreamTckTest() {
        super(2);
    }

    @Override
    void registerResponders() {
        serve(1, "s", request -> Flux.just("v").repeat().take(Long.parseLong(request.value())));
    }

    @Override
    public Publisher<String> createPublisher(long elements) {
        return service(0, "s").stream("" + elements);
    }

    @Override
    public Publisher<String> createFailedPublisher() {
        return service(0, "s").stream(" ".repeat(5 << 20));
    }
}
