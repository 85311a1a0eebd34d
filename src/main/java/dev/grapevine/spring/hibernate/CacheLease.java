package dev.grapevine.spring.hibernate;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Permits the use of the cache for a short time after this instance has caught up with every member's evictions.
 *
 * <p>A commit waits just as long for a member that does not answer. So when it returns, that member has stopped reading
 * from its cache. The lease covers only roles that all members cache, since the others send no evictions for them.
 */
final class CacheLease {

    private static final Logger LOG = LoggerFactory.getLogger(CacheLease.class);

    /** A member that has left still serves its last requests. */
    private static final long DEPARTURE_NANOS = Duration.ofSeconds(30).toNanos();

    private static final long WARNING_NANOS = Duration.ofSeconds(10).toNanos();

    private record Grant(long start, Set<Integer> unshared) {}

    private record Peer(String name, Set<Integer> roles, long seenAt) {}

    private final ManagedNode managed;
    private final Grapevine node;
    private final SharedCaches caches;
    private final ChangeTracker tracker;
    private final RequestService<String, String> service;
    private final Duration length;
    private final boolean checksRoles;
    private final boolean isSimulated;
    private final LongSupplier nanos;
    private final Map<Integer, String> roles = new ConcurrentHashMap<>();
    private final Map<Origin, Peer> peers = new ConcurrentHashMap<>();
    private volatile @Nullable Grant grant;
    private volatile boolean isFailing;
    private CompletableFuture<Void> renewal = CompletableFuture.completedFuture(null);
    private @Nullable Long bypassedSince;
    private boolean hasWarned;

    /** @param isSimulated whether the node makes no progress while a caller waits, so that no peers are asked */
    CacheLease(
            ManagedNode node,
            SharedCaches caches,
            ChangeTracker tracker,
            Duration length,
            boolean checksRoles,
            boolean isSimulated,
            LongSupplier nanos) {
        this.managed = node;
        this.node = node.grapevine();
        this.caches = caches;
        this.tracker = tracker;
        this.service = this.node.service("grapevine.hibernate", Codecs.utf8(), Codecs.utf8());
        this.length = length;
        this.checksRoles = checksRoles;
        this.isSimulated = isSimulated;
        this.nanos = nanos;
    }

    /** Records that this instance caches a role, and returns its cluster-wide number. */
    int add(String role) {
        roles.put(role.hashCode(), role);
        return role.hashCode();
    }

    /** Answers the other members until the node stops. */
    Mono<Void> serve() {
        return managed.step(any -> service.serve(request -> Mono.just(
                        roles.keySet().stream().map(role -> role + " ").collect(Collectors.joining()) + "\n"
                                + caches.evictionMark()))
                .then());
    }

    /** Waits for the renewal of an expired lease, unless the last one has failed. */
    boolean covers(int role) {
        if (managed.isMock() || node.currentState().compareTo(JoinState.LEFT) >= 0) {
            return false; // commits do not wait for a member that has left
        }
        Grant current = grant;
        if (current == null || age(current) >= length.toNanos() * 2 / 5) {
            boolean mayWait = !isFailing;
            CompletableFuture<Void> next = renew();
            if (mayWait && (current == null || age(current) >= length.toNanos())) {
                Waiter.awaitAtMost(Mono.fromFuture(next, true), length);
            }
            current = grant;
            if (current == null || age(current) >= length.toNanos()) {
                isFailing = !next.isDone() || isFailing;
                return false;
            }
        }
        return !current.unshared.contains(role);
    }

    private long age(Grant current) {
        return nanos.getAsLong() - current.start;
    }

    private synchronized CompletableFuture<Void> renew() {
        if (renewal.isDone()) {
            String obstacle = obstacle();
            if (obstacle != null) {
                report(obstacle);
                return renewal;
            }
            long start = nanos.getAsLong();
            renewal = Flux.fromIterable(isSimulated ? List.<Member>of() : node.members())
                    .filter(member -> !member.id().equals(node.self().id()))
                    .flatMap(member -> catchUp(member, start), Integer.MAX_VALUE)
                    .then(Mono.<Void>fromRunnable(() -> granted(start)))
                    .doOnError(error -> {
                        isFailing = true;
                        report(error.getMessage());
                    })
                    .onErrorComplete()
                    .toFuture();
        }
        return renewal;
    }

    private @Nullable String obstacle() {
        if (!node.initialSync().isReady()) {
            return "it has not completed its initial sync";
        } else if (node.currentState() == JoinState.SUPERSEDED
                || node.currentHealth().isolated()) {
            return "it reaches no other member";
        }
        try {
            return node.currentQuorum().isMajority() ? null : "it lacks a majority of grapevine.expected-members";
        } catch (IllegalStateException noExpectedMembers) {
            return null;
        }
    }

    private Mono<Void> catchUp(Member member, long now) {
        if (service.responders().stream().noneMatch(responder -> responder.id().equals(member.id()))) {
            peers.compute(
                    member.origin(), (origin, old) -> new Peer(member.name(), old == null ? Set.of() : old.roles, now));
            return Mono.empty();
        }
        return service.with(CallOptions.defaults().withMember(member).withTimeout(length))
                .request("")
                .flatMap(reply -> {
                    String[] lines = reply.split("\n", -1);
                    Set<Integer> cached = Stream.of(lines[0].split(" "))
                            .filter(role -> !role.isEmpty())
                            .map(Integer::valueOf)
                            .collect(Collectors.toSet());
                    peers.put(member.origin(), new Peer(member.name(), cached, now));
                    return caches.awaitEvictions(lines[1]);
                });
    }

    private void granted(long start) {
        if (peers.values().removeIf(peer -> start - peer.seenAt > DEPARTURE_NANOS)) {
            tracker.clear(); // its destroy methods may have committed after its node had stopped
        }
        Set<Integer> unshared = new HashSet<>();
        String reason = null;
        for (Peer peer : peers.values()) {
            for (Map.Entry<Integer, String> role : roles.entrySet()) {
                if (checksRoles && !peer.roles.contains(role.getKey()) && unshared.add(role.getKey())) {
                    reason = peer.name + " does not cache " + role.getValue() + ". If that member never changes this"
                            + " data, set grapevine.hibernate.check-members=false";
                }
            }
        }
        grant = new Grant(start, unshared);
        isFailing = nanos.getAsLong() - start >= length.toNanos();
        report(reason);
    }

    /** Warns once of a bypass that lasts. */
    private synchronized void report(@Nullable String reason) {
        long now = nanos.getAsLong();
        if (reason == null) {
            bypassedSince = null;
            hasWarned = false;
        } else if (bypassedSince == null) {
            bypassedSince = now;
        } else if (!hasWarned && now - bypassedSince >= WARNING_NANOS) {
            hasWarned = true;
            LOG.warn("This instance bypasses Hibernate's second-level cache: {}", reason);
        }
    }
}
