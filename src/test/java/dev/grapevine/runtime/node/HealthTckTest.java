package dev.grapevine.runtime.node;

import dev.grapevine.membership.NodeHealth;
import java.util.List;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;

/** {@code Grapevine.health()}. */
@Test
public class HealthTckTest extends ViewTck<NodeHealth> {

    @Override
    public Publisher<NodeHealth> createPublisher(long elements) {
        NodeViews views = new NodeViews();
        return fed(
                views.health().changes(delivery),
                elements,
                n -> views.health()
                        .set(new NodeHealth(
                                (int) (n % NodeHealth.MAX_SCORE),
                                false,
                                List.of(),
                                false,
                                List.of(),
                                List.of(),
                                List.of(),
                                List.of())),
                views::complete);
    }
}
