package dev.grapevine.spring.hibernate;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.peer.ReadLease.Term;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.request.CallOptions;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Renews this instance's {@link ReadLease} of the cache, and grants those of the others. Without a lease, reads go to the
 * database. A lease covers only the roles that all members cache, since the others announce no changes of them.
 */
final class CacheLease {

    private static final Logger LOG = LoggerFactory.getLogger(CacheLease.class);

    private static final long WARNING_NANOS = Duration.ofSeconds(10).toNanos();

    private record Grant(Term term, Set<Integer> roles) {
        static final Grant NONE = new Grant(Term.NONE, Set.of());
    }

    private final ManagedNode managed;
    private final Grapevine node;
    private final SharedCaches caches;
    private final ChangeTracker tracker;
    private final boolean checksRoles;
    private final boolean isSimulated;
    private final Map<Integer, String> roles = new ConcurrentHashMap<>();
    private volatile Grant grant = Grant.NONE;
    private volatile boolean isFailing;
    private CompletableFuture<Void> renewal = CompletableFuture.completedFuture(null);
    private @Nullable Long bypassedSince;
    private long reportedAt;
    private boolean hasWarned;

    /** @param isSimulated whether the node makes no progress while a caller waits, so that no peers are asked */
    CacheLease(ManagedNode node, SharedCaches caches, ChangeTracker tracker, boolean checksRoles, boolean isSimulated) {
        this.managed = node;
        this.node = node.grapevine();
        this.caches = caches;
        this.tracker = tracker;
        this.checksRoles = checksRoles;
        this.isSimulated = isSimulated;
    }

    /** Records that this instance caches a role, and returns its cluster-wide number. */
    int add(String role) {
        if (roles.put(role.hashCode(), role) == null) {
            grant = Grant.NONE;
        }
        return role.hashCode();
    }

    /** Answers the other members until the node stops, because this instance can still commit after its leave. */
    Mono<Void> serve() {
        // One renewal exchanges the roles, so that a member's departure causes no needless bypass on an idle instance.
        Mono<Void> introduction = Mono.defer(node::ready).doOnSuccess(ready -> renew());
        return managed.step(any -> {
            node.currentQuorum(); // the voters must be tracked before a partition
            followMembers();
            return tracker.service
                    .serve(request -> Mono.justOrEmpty(answer(request.sender(), request.value())))
                    .contextWrite(ChangeTracker.UNTIL_STOP)
                    .then()
                    .doOnSuccess(announced -> introduction.onErrorComplete().subscribe());
        });
    }

    /** An instance without reads must also know who has gone. */
    private void followMembers() {
        node.membership()
                .filter(event ->
                        !isSimulated && !event.member().id().equals(node.self().id()))
                .subscribe(event -> {
                    tracker.writers.seen(event.member(), event.type() == MembershipEvent.Type.LEFT);
                    updateWriters();
                });
    }

    /** The order matters: a commit locks before it looks for grants, and evicts before it unlocks. */
    private @Nullable LeaseMessage answer(Member sender, LeaseMessage request) {
        tracker.writers.locked(sender, request.locks(), tracker.nanos());
        if (request.lease() == 0) {
            return null;
        }
        tracker.writers.caches(sender, request.roles());
        boolean isGranted = tracker.confirmer.grant(
                sender.origin(), request.lease(), updateWriters().keySet());
        List<Integer> cached = List.copyOf(roles.keySet());
        return new LeaseMessage(
                isGranted ? tracker.leaseLength.toNanos() : 0,
                tracker.slots.ownLocks(tracker.nanos()),
                cached,
                caches.evictionMark(),
                tracker.writers.departures(cached, tracker.nanos()));
    }

    /** Returns the peers to ask, including the members that have left and still run. */
    private synchronized Map<Origin, Member> updateWriters() {
        Map<Origin, Member> peers =
                others(Stream.concat(node.members().stream(), tracker.service.responders().stream()));
        Map<Origin, Member> linked = others(node.links().stream().map(LinkStatus::peer));
        long now = tracker.nanos();
        tracker.writers.update(origins(node.members()), peers, linked, isValid(grant.term, now), now);
        return peers;
    }

    private static Set<Origin> origins(List<Member> members) {
        return members.stream().map(Member::origin).collect(Collectors.toSet());
    }

    private Map<Origin, Member> others(Stream<Member> members) {
        Map<Origin, Member> peers = new TreeMap<>();
        members.filter(member -> !isSimulated && !member.id().equals(node.self().id()))
                .forEach(member -> peers.put(member.origin(), member));
        return peers;
    }

    /** Waits for the renewal of an expired lease, unless the last wait was in vain. */
    boolean covers(int role, long now) {
        if (coversAt(role, now)) {
            return true;
        } else if (!isFailing && !isValid(grant.term, now)) {
            Waiter.awaitAtMost(pendingRenewal(), tracker.leaseLength);
            isFailing = !isValid(grant.term, tracker.nanos());
        }
        return !isFailing && coversAt(role, tracker.nanos());
    }

    /** Returns whether a role may be read from the cache, and starts a renewal that is due. */
    boolean coversAt(int role, long now) {
        if (managed.isMock() || hasLeft()) {
            return false;
        }
        Grant current = grant;
        boolean isLeased = isValid(current.term, now);
        if (!isLeased || current.term.isDue(now)) {
            renew();
        }
        return isLeased && current.roles.contains(role);
    }

    private boolean isValid(Term term, long now) {
        return term.isValid(now, tracker.wallMillis());
    }

    private boolean hasLeft() {
        return node.currentState().compareTo(JoinState.LEFT) >= 0;
    }

    private synchronized Mono<Void> pendingRenewal() {
        return Mono.fromFuture(renewal, true);
    }

    private synchronized void renew() {
        if (!renewal.isDone() || hasLeft()) {
            return;
        }
        long start = tracker.nanos();
        long wallStart = tracker.wallMillis();
        Map<Origin, Member> peers = updateWriters();
        String obstacle = obstacle();
        if (obstacle != null) {
            report(obstacle);
            return;
        }
        tracker.writers.joined(start);
        long view = ReadLease.view(node.self().origin(), peers.keySet());
        LeaseMessage request = new LeaseMessage(
                view, tracker.slots.ownLocks(tracker.nanos()), List.copyOf(roles.keySet()), "", List.of());
        Set<Origin> serving = origins(tracker.service.responders());
        renewal = Flux.fromIterable(peers.values())
                .filter(peer -> serving.contains(peer.origin()) || tracker.writers.grantsLeases(peer))
                .flatMap(peer -> catchUp(peer, request, start), Integer.MAX_VALUE)
                .reduce(Math::min)
                .defaultIfEmpty(tracker.leaseLength.toNanos())
                .filter(length -> length > 0)
                .doOnNext(length -> granted(new Term(start, wallStart, length)))
                .then()
                .toFuture();
    }

    private @Nullable String obstacle() {
        if (tracker.hasNegativeWait) {
            return "grapevine.eviction-wait is negative. Set it to 0 or more";
        } else if (!node.initialSync().isReady()) {
            return "it has not completed its initial sync";
        } else if (node.currentState() == JoinState.SUPERSEDED
                || node.currentHealth().isolated()) {
            return "it reaches no other member";
        }
        Quorum quorum = node.currentQuorum();
        return quorum.isMajority() ? null : "it lacks a majority. " + quorum.advice();
    }

    /** Emits the length of the peer's grant, or 0, when its evictions have been applied. */
    private Mono<Long> catchUp(Member peer, LeaseMessage request, long start) {
        return tracker.service
                .with(CallOptions.defaults().withMember(peer).withTimeout(tracker.leaseLength))
                .request(request)
                .flatMap(reply -> {
                    tracker.writers.locked(peer, reply.locks(), tracker.nanos());
                    tracker.writers.caches(peer, reply.roles());
                    reply.departures().stream()
                            .filter(departure ->
                                    !departure.origin().equals(node.self().origin()))
                            .forEach(departure -> tracker.writers.departed(departure, reply.roles(), start));
                    if (reply.lease() == 0) {
                        report(peer.name() + " sees other members, or finds this one too slow");
                    }
                    return caches.awaitEvictions(reply.mark()).thenReturn(reply.lease());
                })
                .doOnError(error -> report(String.valueOf(error.getMessage())))
                .onErrorReturn(0L);
    }

    private void granted(Term term) {
        Set<Integer> shared = new HashSet<>();
        String reason = null;
        for (Map.Entry<Integer, String> role : roles.entrySet()) {
            Optional<String> lacking =
                    checksRoles ? tracker.writers.lacking(role.getKey(), term.start()) : Optional.empty();
            if (lacking.isEmpty()) {
                shared.add(role.getKey());
            } else {
                reason = lacking.get() + " does not cache " + role.getValue() + ". If that member never changes this"
                        + " data, set grapevine.hibernate.check-members=false";
            }
        }
        grant = new Grant(term, shared);
        isFailing = !isValid(term, tracker.nanos());
        report(reason);
    }

    /** Warns once of a bypass that lasts. */
    private synchronized void report(@Nullable String reason) {
        long now = tracker.nanos();
        boolean wasIdle = now - reportedAt > WriterTable.DEPARTURE_NANOS;
        reportedAt = now;
        if (reason == null) {
            bypassedSince = null;
            hasWarned = false;
        } else if (bypassedSince == null || wasIdle) {
            bypassedSince = now;
        } else if (!hasWarned && now - bypassedSince >= WARNING_NANOS) {
            hasWarned = true;
            LOG.warn("This instance bypasses Hibernate's second-level cache: {}", reason);
        }
    }
}
