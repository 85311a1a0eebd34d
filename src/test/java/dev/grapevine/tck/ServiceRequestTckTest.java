package dev.grapevine.tck;

import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code Service.request()} with a remote responder; without a responder it fails. */
@Test
public class ServiceRequestTckTest extends ServiceTck<String> {

    public ServiceRequestTckTest() {
        super(2);
    }

    @Override
    void registerResponders() {
        serve(1, "s", request -> Mono.just(request.value()).filter("1"::equals));
    }

    @Override
    public long maxElementsFromPublisher() {
        return 1;
    }

    @Override
    public Publisher<String> createPublisher(long elements) {
        return service(0, "s").request("" + elements);
    }

    @Override
    public Publisher<String> createFailedPublisher() {
        return service(0, "unserved").request("1");
    }
}
