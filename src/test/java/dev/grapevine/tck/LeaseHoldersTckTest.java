package dev.grapevine.tck;

import dev.grapevine.lease.Leases;
import dev.grapevine.membership.Member;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.reactivestreams.Publisher;
import org.reactivestreams.tck.flow.support.Function;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Mono;

/** {@code Leases.holders()}: the node takes and releases the lease in turn. Each change takes a sampling interval. */
public class LeaseHoldersTckTest extends LeaseTck<Optional<Member>> {

    @Override
    protected boolean hasOptionalRules() {
        return false;
    }

    @Override
    public long maxElementsFromPublisher() {
        return 10;
    }

    @Override
    public void stochasticTest(int runs, Function<Integer, Void> body) throws Throwable {
        body.apply(0); // a run takes ten sampling intervals
    }

    @Override
    public Publisher<Optional<Member>> createPublisher(long elements) {
        Leases leases = leases();
        Disposable.Swap term = Disposables.swap();
        // A stop would end the term, which is one more change, so the stream is cut off instead.
        return leases.holders("a")
                .doOnNext(holder -> {
                    CompletableFuture<Void> work = new CompletableFuture<>();
                    term.update(() -> work.complete(null)); // a cancellation would keep the lease for longer
                    if (holder.isEmpty()) {
                        leases.lead("a", lease -> Mono.fromFuture(work, true)).subscribe();
                    }
                })
                .doFinally(signal -> term.dispose())
                .take(elements);
    }
}
