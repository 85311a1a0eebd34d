package dev.grapevine.runtime.node;

import dev.grapevine.membership.Quorum;
import dev.grapevine.runtime.cluster.QuorumView;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;

/** {@code Grapevine.quorum()}. */
@Test
public class QuorumTckTest extends ViewTck<Quorum> {

    @Override
    protected boolean hasOptionalRules() {
        return false;
    }

    @Override
    public Publisher<Quorum> createPublisher(long elements) {
        QuorumView view = new QuorumView(3, () -> 0);
        return fed(view.changes(delivery), elements, n -> view.update((int) (n % 3) + 1, 3), view::complete);
    }
}
