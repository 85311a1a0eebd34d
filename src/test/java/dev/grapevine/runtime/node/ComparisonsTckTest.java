package dev.grapevine.runtime.node;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.runtime.store.ComparisonView;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;

/** {@code Grapevine.comparisons()}, which replays nothing, so the comparisons follow the subscription. */
@Test
public class ComparisonsTckTest extends ViewTck<Comparison> {

    @Override
    protected boolean hasOptionalRules() {
        return false;
    }

    /** A subscriber that is further behind loses the oldest. */
    @Override
    public long maxElementsFromPublisher() {
        return 1_024;
    }

    @Override
    public Publisher<Comparison> createPublisher(long elements) {
        ComparisonView view = new ComparisonView();
        Effect.Compared equal = new Effect.Compared("m", new Origin(new MemberId(0, 1), 1), 0, 0, 1, 0, 1);
        Publisher<Comparison> comparisons = view.all(delivery);
        return subscriber -> {
            comparisons.subscribe(subscriber);
            for (long i = 0; i < elements; i++) {
                view.compared(equal);
            }
            view.complete();
        };
    }
}
