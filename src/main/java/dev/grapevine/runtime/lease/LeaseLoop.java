package dev.grapevine.runtime.lease;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.internal.Durations;
import dev.grapevine.internal.Invariants;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.leases.Claim;
import dev.grapevine.protocol.leases.ClaimKey;
import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.protocol.leases.LeaseCore.Outcome;
import dev.grapevine.protocol.leases.LeaseCore.Request;
import dev.grapevine.protocol.leases.LeaseEffect;
import dev.grapevine.protocol.leases.LeaseEffect.Reason;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.support.TurnScheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.scheduler.Scheduler;

/**
 * Runs a bound node's {@link LeaseCore} in turns on the event loop, between the steps of the node's own core, and applies
 * its effects to the store and the requests.
 */
final class LeaseLoop {

    private static final Logger log = LoggerFactory.getLogger(LeaseLoop.class);

    private static final int INPUTS_PER_TURN = 512;

    /** A member without requests reads the claims in batches. Seeing one late only delays its expiry by as much. */
    private static final long OBSERVATION_NANOS = 10_000_000L;

    private final LeaseNode node;
    private final Scheduler eventLoop;
    private final TurnScheduler turns;
    private final Predicate<Replicas> isOrphaned;
    private final String self;
    private final LeaseCore core;

    /** Bounded by the limit of requests. */
    private final Queue<Runnable> inputs = new ConcurrentLinkedQueue<>();

    /** The next step takes all of these first, so that a burst of requests does not delay a renewal. */
    private final Queue<Runnable> results = new ConcurrentLinkedQueue<>();

    private final Map<LeaseRequest, Request> submitted = new HashMap<>();
    private final Map<Long, LeaseRequest> requests = new HashMap<>();
    private final Map<LeaseName, LeaseRequest> holders = new ConcurrentHashMap<>();
    private final List<LeaseRequest> released = new ArrayList<>();

    /** The error of each quorum's last confirmation, if it failed. */
    private final Map<Quorum, Throwable> failures = new ConcurrentHashMap<>();

    private SortedTree<Siblings> observed = SortedTree.empty();
    private volatile boolean isBacklogged;
    private boolean isWriting;
    private long lastId;

    LeaseLoop(LeaseNode node, Scheduler eventLoop, Quorum sweepRule, Predicate<Replicas> isOrphaned) {
        this.node = node;
        this.eventLoop = eventLoop;
        this.turns = new TurnScheduler(eventLoop, () -> node.now().nanos(), this::turn);
        this.isOrphaned = isOrphaned;
        this.self = ClaimKey.ownerOf(node.self().origin());
        this.core = new LeaseCore(self, sweepRule, node.now());
    }

    /** Follows the store until the node stops. Thread-safe. */
    void start(boolean hasLeft) {
        if (hasLeft) {
            post(core::leave);
        }
        post(() -> node.claimChanges().doOnTerminate(turns::stopTimer).subscribe(version -> claimsChanged()));
    }

    private void claimsChanged() {
        if (isWriting || isObserved(node.claims())) {
            return;
        }
        if (requests.isEmpty()) {
            turns.wakeAfter(node.now().nanos(), OBSERVATION_NANOS);
        } else {
            wake();
        }
    }

    @SuppressWarnings("ReferenceEquality") // versions are immutable
    private boolean isObserved(SortedTree<Siblings> version) {
        return version == observed;
    }

    /** Thread-safe. */
    void acquire(LeaseRequest request) {
        post(() -> {
            if (node.lifecycle().hasReached(Phase.HANDING_OVER)) {
                request.refuse(unavailable(request, Reason.STOPPING));
            } else if (!request.isInvalidated()) { // otherwise its cancellation has overtaken it
                long wait = request.wait == null
                        ? Request.INDEFINITELY
                        : Durations.toNanos(request.wait, Long.MAX_VALUE / 4);
                Request input = new Request(++lastId, request.id.prefix(), request.terms, wait);
                submitted.put(request, input);
                requests.put(input.id(), request);
                core.acquire(input);
            }
        });
    }

    /** Thread-safe. */
    void release(LeaseRequest request) {
        post(() -> applyRelease(request));
    }

    private void applyRelease(LeaseRequest request) {
        holders.remove(request.id, request);
        Request input = submitted.remove(request);
        if (input == null) {
            request.markReleased();
        } else {
            core.release(input, Math.max(request.options.gracePeriod().toNanos(), request.remainingDelay()));
        }
    }

    /** Applies an input before it returns. Runs on the event loop. */
    void applyNow(Consumer<LeaseCore> input) {
        results.add(() -> input.accept(core));
        turn();
    }

    private void post(Runnable input) {
        inputs.add(input);
        wake();
    }

    /** A backlog continues on the timer. If the event loop has stopped, the stop has ended the requests. */
    private void wake() {
        if (!isBacklogged) {
            turns.wake();
        }
    }

    private void turn() {
        List<LeaseEffect.Write> changes = changes();
        Time now = node.now(); // not before the changes were seen
        node.corked(() -> apply(step(changes, now)));
        if (!released.isEmpty()) {
            signalReleases();
        }
        if (!inputs.isEmpty() || !results.isEmpty()) {
            wake(); // in case it arrived as the backlog ended
        }
        turns.wakeAfter(now.nanos(), isBacklogged ? 0 : core.untilStep());
    }

    /** Yields to the socket writes that the turn has scheduled, because a caller may end the process on its result. */
    private void signalReleases() {
        List<LeaseRequest> ended = List.copyOf(released);
        released.clear();
        Runnable signal = () -> ended.forEach(LeaseRequest::markReleased);
        try {
            eventLoop.schedule(signal);
        } catch (RejectedExecutionException stopped) {
            signal.run();
        }
    }

    /** Synchronized with {@link #otherHolder}. */
    private synchronized List<LeaseEffect> step(List<LeaseEffect.Write> changes, Time now) {
        core.setContentionDelay(node.contentionDelay());
        core.begin(changes, now);
        while (!results.isEmpty()) {
            results.remove().run();
        }
        int taken = 0;
        for (; taken < INPUTS_PER_TURN && !inputs.isEmpty(); taken++) {
            inputs.remove().run();
        }
        isBacklogged = taken == INPUTS_PER_TURN;
        return core.end();
    }

    private List<LeaseEffect.Write> changes() {
        List<LeaseEffect.Write> changes = new ArrayList<>();
        SortedTree<Siblings> current = node.claims();
        if (!isObserved(current)) {
            current.changesSince(observed)
                    .forEachRemaining(change ->
                            changes.add(new LeaseEffect.Write(ClaimKey.decode(change.key()), decode(change.after()))));
            observed = current;
        }
        return changes;
    }

    private static @Nullable Claim decode(@Nullable Siblings siblings) {
        return siblings == null ? null : Claim.decode(siblings.winner().value());
    }

    private boolean differsOnlyBy(List<Input.Write> writes) {
        Set<Bytes> changed = new HashSet<>();
        node.claims().changesSince(observed).forEachRemaining(change -> changed.add(change.key()));
        writes.forEach(write -> changed.remove(write.key()));
        return changed.isEmpty();
    }

    private void apply(List<LeaseEffect> effects) {
        List<Input.Write> writes = new ArrayList<>();
        for (LeaseEffect effect : effects) {
            if (effect instanceof LeaseEffect.Write write) {
                Claim claim = write.claim();
                writes.add(
                        new Input.Write(LeaseCore.STORE, write.key().encode(), claim == null ? null : claim.encode()));
            }
        }
        if (!writes.isEmpty()) {
            isWriting = true;
            node.writeClaims(writes);
            isWriting = false;
            assert Invariants.UNCHECKED || differsOnlyBy(writes) : "A step of local writes has changed other claims";
            observed = node.claims(); // the core knows its own writes
        }

        for (LeaseEffect effect : effects) {
            if (effect instanceof LeaseEffect.Confirm confirm) {
                node.confirmClaims(confirm)
                        .subscribe(null, error -> confirmed(confirm, error), () -> confirmed(confirm, null));
            } else if (effect instanceof LeaseEffect.OfRequest event) {
                deliver(event, Objects.requireNonNull(requests.get(event.request())));
            }
        }
    }

    private void confirmed(LeaseEffect.Confirm confirm, @Nullable Throwable error) {
        Replicas rule = confirm.quorum() == Quorum.MAJORITY ? Replicas.majority() : Replicas.all();
        failures.compute(confirm.quorum(), (same, earlier) -> error);
        results.add(() -> core.confirmed(
                confirm.id(),
                error != null ? Outcome.FAILED : isOrphaned.test(rule) ? Outcome.ORPHANED : Outcome.CONFIRMED));
        wake();
    }

    private void deliver(LeaseEffect.OfRequest effect, LeaseRequest request) {
        if (effect instanceof LeaseEffect.Released) {
            requests.remove(effect.request());
            released.add(request);
            return;
        }
        Request input = submitted.get(request);
        if (input == null) {
            return; // released later in the same step
        }
        if (effect instanceof LeaseEffect.Granted granted) {
            holders.put(request.id, request);
            request.grant(granted.token(), granted.confirmedAt(), () -> failure(request));
        } else if (effect instanceof LeaseEffect.Renewed renewed) {
            if (!request.renew(renewed.confirmedAt())) {
                post(() -> core.expired(input));
            }
        } else if (effect instanceof LeaseEffect.Held held) {
            String causes = held.owner().equals(self) && request.id.kind() == LeaseName.Kind.LOCK
                    ? LeasedWork.LOCAL_CAUSES
                    : "";
            request.refuse(new LeaseHeldException(
                    "The " + request.id + " is held by " + describeOwner(held.owner()) + causes));
        } else if (effect instanceof LeaseEffect.Refused refused) {
            request.refuse(unavailable(request, refused.reason()));
        } else if (effect instanceof LeaseEffect.Lost lost) {
            request.lose(
                    lost.reason() == Reason.UNCONFIRMED ? request.describeExpiry() : describe(lost.reason(), request));
        } else if (effect instanceof LeaseEffect.Stalled) {
            log.warn(
                    "{}: cannot compete for the {}, and keeps trying: {}",
                    node.logName(),
                    request.id,
                    describe(Reason.UNCONFIRMED, request));
        }
    }

    private @Nullable Throwable failure(LeaseRequest request) {
        return failures.get(request.terms.rule());
    }

    private LeaseUnavailableException unavailable(LeaseRequest request, Reason reason) {
        return reason == Reason.STOPPING || reason == Reason.ORPHANED
                ? LeaseRuntime.unavailable(request, describe(reason, request))
                : new LeaseUnavailableException(
                        Failures.undecided(request.id) + describe(reason, request), failure(request));
    }

    private String describe(Reason reason, LeaseRequest request) {
        Throwable failure = failure(request);
        String limit = node.exceedsMaxLinks()
                ? ". The cluster has more members than maxConnections (grapevine.links.max-connections) allows links to"
                : "";
        return switch (reason) {
            case UNCONFIRMED ->
                failure == null
                        ? request.options.rule() + " did not confirm in time" + limit
                        : Failures.describe(failure, request.options.rule(), node);
            case UNDECIDED ->
                "an attempt to acquire or release it has not ended in time. Its member may be slow or have crashed"
                        + limit;
            case SUPERSEDED -> "another member has acquired it with a higher token";
            case ORPHANED -> "this member has left the cluster, and no other remains";
            case STOPPING -> LeaseRuntime.STOPPING;
        };
    }

    private String describeOwner(String owner) {
        return owner.equals(self)
                ? "this member"
                : member(owner)
                        .map(member -> LogSanitizer.sanitize(member.name()))
                        .orElse("a member that is stopping or has failed");
    }

    private Optional<Member> member(String owner) {
        return node.members().stream()
                .filter(member -> ClaimKey.ownerOf(member.origin()).equals(owner))
                .findFirst();
    }

    /** Thread-safe. */
    Optional<Member> holder(LeaseName id) {
        LeaseRequest own = holders.get(id);
        return own != null && own.isHeld()
                ? Optional.of(node.self())
                : otherHolder(id).flatMap(this::member);
    }

    /** Reads the store itself, which the core may not have seen yet. Thread-safe. */
    Optional<String> otherHolder(LeaseName id) {
        Bytes prefix = Bytes.utf8(id.prefix());
        Map<ClaimKey, Claim> claims = new LinkedHashMap<>();
        Iterator<Map.Entry<Bytes, Siblings>> entries = node.claims().iterator(prefix);
        while (entries.hasNext()) {
            Map.Entry<Bytes, Siblings> entry = entries.next();
            if (!entry.getKey().startsWith(prefix)) {
                break;
            }
            claims.compute(ClaimKey.decode(entry.getKey()), (same, none) -> decode(entry.getValue()));
        }
        synchronized (this) {
            return Optional.ofNullable(core.holder(claims, node.now().nanos()));
        }
    }
}
