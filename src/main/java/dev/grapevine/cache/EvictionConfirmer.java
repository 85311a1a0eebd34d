package dev.grapevine.cache;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.retry.Retry;

/**
 * Asks the peers that have a cache whether they have applied this instance's evictions. A peer that misses the deadline
 * delays no further call until it answers a probe in time.
 */
final class EvictionConfirmer {

    private static final Logger LOG = LoggerFactory.getLogger(SharedCache.class);
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(100);

    /** Ends the probes of a peer that is slow for good, which thus delays one call in each such period. */
    private static final Duration MAX_PROBING = Duration.ofMinutes(1);

    private final Grapevine grapevine;
    private final RequestService<String, String> service;
    private final Scheduler scheduler;
    private final LongSupplier sendPending;
    private final Set<Origin> late = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** The supplier publishes the pending evictions, and returns the number of the latest. */
    EvictionConfirmer(Grapevine grapevine, String name, Scheduler scheduler, LongSupplier sendPending) {
        this.grapevine = grapevine;
        this.service = grapevine.service(name, Codecs.utf8(), Codecs.utf8());
        this.scheduler = scheduler;
        this.sendPending = sendPending;
    }

    /** Answers until cancelled. An instance that cannot serve, as while it stops, is not asked. */
    Mono<Void> serve(EvictionTracker tracker) {
        return service.serve(request -> tracker.awaitReceipt(request.sender().origin(), Long.parseLong(request.value()))
                        .then(Mono.<String>empty()))
                .flatMap(serving -> Mono.<Void>never().doOnCancel(serving::dispose))
                .onErrorComplete(IllegalStateException.class);
    }

    Mono<Void> confirm(Duration timeout) {
        long number = sendPending.getAsLong();
        List<Member> responders = service.responders();
        if (number == 0) {
            return Mono.empty();
        } else if (responders.size() - 1 > grapevine.maxLinks()) {
            if (!hasWarned.getAndSet(true)) {
                LOG.warn(
                        "Evictions of {} do not wait for the other instances, because those are more than maxConnections"
                                + " (grapevine.links.max-connections) allows links to",
                        service.name());
            }
            return Mono.empty();
        }
        return Mono.when(responders.stream()
                .filter(peer -> !peer.origin().equals(grapevine.self().origin()) && !late.contains(peer.origin()))
                .map(peer -> ask(peer, number, timeout)
                        .doOnError(error -> probe(peer, timeout))
                        .onErrorComplete())
                .toList());
    }

    /** Fails if the peer was too late, and completes if this node cannot make calls. */
    private Mono<Void> ask(Member peer, long number, Duration timeout) {
        return service.with(CallOptions.defaults().withMember(peer).withTimeout(timeout))
                .request(Long.toString(number))
                .onErrorComplete(error -> !(error instanceof RequestException)
                        || !service.responders().contains(peer))
                .then();
    }

    private void probe(Member peer, Duration timeout) {
        if (late.add(peer.origin())) {
            LOG.info(
                    "{} did not confirm an eviction of {} within {} ms. Calls do not wait for it until it answers in time",
                    peer.name(),
                    service.name(),
                    timeout.toMillis());
            Mono.defer(() -> ask(peer, sendPending.getAsLong(), timeout))
                    .retryWhen(Retry.from(
                            failures -> failures.concatMap(failure -> Mono.delay(PROBE_INTERVAL, scheduler))))
                    .take(MAX_PROBING, scheduler)
                    .doFinally(end -> late.remove(peer.origin()))
                    .onErrorComplete()
                    .subscribe();
        }
    }
}
