package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.JoinState;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;

/** {@code Grapevine.joinState()}. */
@Test
public class JoinStateTckTest extends ViewTck<JoinState> {

    @Override
    public Publisher<JoinState> createPublisher(long elements) {
        NodeViews views = new NodeViews();
        views.joinState().set(JoinState.SEEKING);
        return fed(
                views.joinState().changes(delivery),
                elements,
                n -> views.joinState().set(n % 2 == 1 ? JoinState.JOINED : JoinState.ISOLATED),
                views::complete);
    }
}
