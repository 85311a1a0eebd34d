package dev.grapevine.tck;

import dev.grapevine.TestScale;
import dev.grapevine.request.Answer;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Mono;

/** {@code Service.requestAll()}: the service named <i>n</i> has <i>n</i> responders. */
@Test
public class ServiceRequestAllTckTest extends ServiceTck<Answer<String>> {

    private static final int MEMBERS = TestScale.size(5, 10);

    public ServiceRequestAllTckTest() {
        super(MEMBERS);
    }

    @Override
    void registerResponders() {
        for (int responders = 1; responders <= MEMBERS; responders++) {
            for (int node = 0; node < responders; node++) {
                serve(node, "" + responders, request -> Mono.just("v"));
            }
        }
    }

    @Override
    public long maxElementsFromPublisher() {
        return MEMBERS;
    }

    @Override
    public Publisher<Answer<String>> createPublisher(long elements) {
        return service(0, "" + elements).requestAll("v");
    }
}
