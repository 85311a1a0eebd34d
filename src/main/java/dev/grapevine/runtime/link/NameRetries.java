package dev.grapevine.runtime.link;

import dev.grapevine.membership.Address;
import dev.grapevine.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import reactor.core.publisher.Mono;

/**
 * Resolves the seed names of a starting node, and tracks whether each has really been retried. A result that a cache
 * repeats is no second attempt. Confined to the event loop.
 */
final class NameRetries {

    private final Transport transport;

    /** When the first lookup of each name ended. */
    private final Map<Address, Long> firstResultAt = new TreeMap<>();

    private final Set<Address> retried = new TreeSet<>();
    private final Set<Address> inRound = new TreeSet<>();

    NameRetries(Transport transport) {
        this.transport = transport;
    }

    Mono<List<Address>> resolve(Address host) {
        inRound.add(host);
        Long since = firstResultAt.get(host);
        if (since == null) {
            return transport.resolve(host).doFinally(signal -> firstResultAt.put(host, nanos()));
        }
        return transport
                .resolveFresh(host, Duration.ofNanos(nanos() - since))
                .doOnNext(found -> retried.add(host))
                .doOnError(error -> retried.add(host))
                .doOnCancel(() -> retried.add(host)) // a cached result does not time out
                .switchIfEmpty(Mono.defer(() -> transport.resolve(host)));
    }

    /** Forgets a name's attempts after a lookup without an answer, whose failure the JDK caches like that of an unknown name. */
    void reset(Address host) {
        firstResultAt.remove(host);
        retried.remove(host);
    }

    boolean isRetried(Address host) {
        return retried.contains(host);
    }

    /** Drops the names that this round has not used, and returns whether any other still awaits its retry. */
    boolean endRound() {
        firstResultAt.keySet().retainAll(inRound);
        retried.retainAll(inRound);
        boolean waiting = retried.size() < inRound.size();
        inRound.clear();
        return waiting;
    }

    private long nanos() {
        return transport.scheduler().now(TimeUnit.NANOSECONDS);
    }
}
