package dev.grapevine.runtime.call;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.retry.Retry;

/**
 * Runs the writer's half of a {@link ReadLease} over the requests of a cache's service. A peer that misses a deadline
 * delays no further call until it renews its lease or answers a probe in time. Thread-safe.
 *
 * @param <T> the type of the requests
 */
@NullMarked
public final class PeerConfirmer<T> {

    private static final Logger LOG = LoggerFactory.getLogger("dev.grapevine.cache.SharedCache");
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(100);

    /** Ends the probes of a peer that is slow for good, which thus delays one call in each such period. */
    private static final Duration MAX_PROBING = Duration.ofMinutes(1);

    private final RequestService<T, ?> service;
    private final Supplier<T> request;
    private final Supplier<Member> self;
    private final IntSupplier maxLinks;
    private final Scheduler scheduler;
    private final ReadLease lease;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Creates a confirmer. The reply to a {@code request} must confirm all writes that preceded its creation. */
    public PeerConfirmer(
            RequestService<T, ?> service,
            Supplier<T> request,
            Supplier<Member> self,
            IntSupplier maxLinks,
            Duration length,
            Scheduler scheduler) {
        this.service = service;
        this.request = request;
        this.self = self;
        this.maxLinks = maxLinks;
        this.scheduler = scheduler;
        this.lease = new ReadLease(length, MAX_PROBING);
    }

    /** See {@link ReadLease#grant}. */
    public synchronized boolean grant(Origin reader, long view, Collection<Origin> peers) {
        return lease.grant(service.name(), reader, view, self.get().origin(), peers, now());
    }

    /** Completes when each peer has confirmed the writes so far, or is late and holds no lease. Never fails. */
    public Mono<Void> confirm(Duration timeout, Predicate<Origin> hasLeft) {
        T current = request.get();
        ReadLease.Write write;
        List<Member> awaited;
        synchronized (this) {
            write = lease.write(service.name(), hasLeft, now());
            awaited = peers().stream()
                    .filter(peer -> write.awaits(peer.origin(), !hasLeft.test(peer.origin()), now()))
                    .toList();
        }
        return Flux.fromIterable(awaited)
                .flatMap(
                        peer -> ask(peer, current, timeout)
                                .doOnError(late -> missed(write, peer, timeout))
                                .onErrorComplete(),
                        Integer.MAX_VALUE)
                .collect(Collectors.toSet())
                .map(confirmed -> write.untilSafe(confirmed::contains, now()))
                .filter(nanos -> nanos > 0)
                .flatMap(nanos -> Mono.delay(Duration.ofNanos(nanos), scheduler))
                .onErrorComplete(RejectedExecutionException.class)
                .then();
    }

    private List<Member> peers() {
        List<Member> responders = service.responders();
        if (responders.size() - 1 <= maxLinks.getAsInt()) {
            return responders.stream()
                    .filter(peer -> !peer.origin().equals(self.get().origin()))
                    .toList();
        } else if (!hasWarned.getAndSet(true)) {
            LOG.warn(
                    "Evictions of {} do not wait for the other instances, because those are more than maxConnections"
                            + " (grapevine.links.max-connections) allows links to",
                    service.name());
        }
        return List.of();
    }

    /** Emits a peer that confirms, and fails if it is late. Empty if it is gone, or this node cannot make calls. */
    private Mono<Origin> ask(Member peer, T value, Duration timeout) {
        return service.with(CallOptions.defaults().withMember(peer).withTimeout(timeout))
                .request(value)
                .thenReturn(peer.origin())
                .onErrorComplete(error -> !(error instanceof RequestException)
                        || !service.responders().contains(peer));
    }

    private void missed(ReadLease.Write write, Member peer, Duration timeout) {
        synchronized (this) {
            if (!write.missedBy(peer.origin(), now())) {
                return;
            }
        }
        LOG.info(
                "{} did not confirm an eviction of {} within {} ms. Calls do not wait for it until it answers in time",
                peer.name(),
                service.name(),
                timeout.toMillis());
        Mono.defer(() -> ask(peer, request.get(), timeout))
                .retryWhen(Retry.from(failures -> failures.concatMap(failure -> Mono.delay(PROBE_INTERVAL, scheduler))))
                .take(MAX_PROBING, scheduler)
                .doFinally(end -> awaitAgain(peer.origin()))
                .onErrorComplete()
                .subscribe();
    }

    private synchronized void awaitAgain(Origin peer) {
        lease.confirmed(peer);
    }

    private long now() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }
}
