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
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.store.ConfirmationTracker;
import dev.grapevine.runtime.store.CoreHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Connects a bound node's {@link LeaseCore} to its host, and applies its effects to the store and the requests. */
final class LeaseLoop implements CoreHost.Core {

    private static final Logger log = LoggerFactory.getLogger(LeaseLoop.class);

    /** A member without requests reads the claims in batches. Seeing one late only delays its expiry by as much. */
    private static final long OBSERVATION_NANOS = 10_000_000L;

    final CoreHost host;

    private final LeaseNode node;
    private final Scheduler eventLoop;
    private final Predicate<Replicas> isOrphaned;
    private final String self;
    private final LeaseCore core;

    private final Map<LeaseRequest, Request> submitted = new HashMap<>();
    private final Map<Long, LeaseRequest> requests = new HashMap<>();
    private final Map<LeaseName, LeaseRequest> holders = new ConcurrentHashMap<>();
    private final List<LeaseRequest> released = new ArrayList<>();

    /** The error of each quorum's last confirmation, if it failed. */
    private final Map<Quorum, Throwable> failures = new ConcurrentHashMap<>();

    private SortedTree<Siblings> observed = SortedTree.empty();
    private long lastId;

    LeaseLoop(LeaseNode node, Scheduler eventLoop, Quorum sweepRule, Predicate<Replicas> isOrphaned) {
        this.node = node;
        this.eventLoop = eventLoop;
        this.host = node.host().host(this, LeaseCore.STORE, eventLoop);
        this.isOrphaned = isOrphaned;
        this.self = ClaimKey.ownerOf(node.self().origin());
        this.core = new LeaseCore(self, sweepRule, node.now());
    }

    /** Follows the store until the node stops. Thread-safe. */
    void start(boolean hasLeft) {
        if (hasLeft) {
            host.submit(core::leave);
        }
        host.submit(() -> host.changes().subscribe(version -> claimsChanged()));
    }

    private void claimsChanged() {
        if (isObserved(host.entries())) {
            return;
        }
        if (requests.isEmpty()) {
            host.wakeAfter(node.now().nanos(), OBSERVATION_NANOS);
        } else {
            host.wake();
        }
    }

    @SuppressWarnings("ReferenceEquality") // versions are immutable
    private boolean isObserved(SortedTree<Siblings> version) {
        return version == observed;
    }

    /** Bounded by the limit of requests. Thread-safe. */
    void acquire(LeaseRequest request) {
        host.submit(() -> {
            if (node.host().lifecycle().hasReached(Phase.HANDING_OVER)) {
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
        host.submit(() -> applyRelease(request));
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
        host.turn(() -> input.accept(core));
    }

    @Override
    public boolean begin(SortedTree<Siblings> entries, Time now) {
        core.setContentionDelay(node.contentionDelay());
        core.begin(changes(entries), now);
        return true;
    }

    @Override
    public void end() {
        apply(core.end());
    }

    @Override
    public long flushed() {
        if (!released.isEmpty()) {
            signalReleases();
        }
        return core.untilStep();
    }

    /** Nothing renews the leases from now on. {@link LeaseRuntime#stop} refuses the requests that still wait. */
    @Override
    public void stopped() {
        requests.values().forEach(request -> request.lose(LeaseRuntime.STOPPING));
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

    private List<LeaseEffect.Write> changes(SortedTree<Siblings> current) {
        List<LeaseEffect.Write> changes = new ArrayList<>();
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
        host.entries().changesSince(observed).forEachRemaining(change -> changed.add(change.key()));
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
            host.write(writes);
            assert Invariants.UNCHECKED || differsOnlyBy(writes) : "A step of local writes has changed other claims";
            observed = host.entries(); // the core knows its own writes
        }

        for (LeaseEffect effect : effects) {
            if (effect instanceof LeaseEffect.Confirm confirm) {
                confirm(confirm).subscribe(null, error -> confirmed(confirm, error), () -> confirmed(confirm, null));
            } else if (effect instanceof LeaseEffect.OfRequest event) {
                deliver(event, Objects.requireNonNull(requests.get(event.request())));
            }
        }
    }

    private Mono<Void> confirm(LeaseEffect.Confirm confirm) {
        ConfirmationTracker tracker = node.host().confirmations();
        Duration timeout = Duration.ofNanos(confirm.timeout());
        What what = confirm.reads() ? What.WRITTEN_THEN_READ : What.WRITTEN;
        return switch (confirm.quorum()) {
            case MAJORITY -> tracker.await(LeaseCore.STORE, Replicas.majority(), timeout, what);
            case ALL -> tracker.await(LeaseCore.STORE, Replicas.all(), timeout, what);
            case HALF -> tracker.await(LeaseCore.STORE, present -> (present + 1) / 2, timeout, what);
        };
    }

    private void confirmed(LeaseEffect.Confirm confirm, @Nullable Throwable error) {
        Replicas rule = confirm.quorum() == Quorum.MAJORITY ? Replicas.majority() : Replicas.all();
        failures.compute(confirm.quorum(), (same, earlier) -> error);
        host.post(() -> core.confirmed(
                confirm.id(),
                error != null ? Outcome.FAILED : isOrphaned.test(rule) ? Outcome.ORPHANED : Outcome.CONFIRMED));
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
                host.submit(() -> core.expired(input));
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
        String limit = node.members().size() - 1 > node.host().maxLinks().getAsInt()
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
        Iterator<Map.Entry<Bytes, Siblings>> entries = host.entries().iterator(prefix);
        while (entries.hasNext()) {
            Map.Entry<Bytes, Siblings> entry = entries.next();
            if (!entry.getKey().startsWith(prefix)) {
                break;
            }
            claims.compute(ClaimKey.decode(entry.getKey()), (same, none) -> decode(entry.getValue()));
        }
        synchronized (this) { // against a turn
            return Optional.ofNullable(core.holder(claims, node.now().nanos()));
        }
    }
}
