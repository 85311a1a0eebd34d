package dev.grapevine.runtime.lease;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One subscription to {@code once} or {@code resetOnce}. Under the name's lease it confirms a pending marker, which it
 * commits as it emits true, or removes if it fails or is cancelled. Only a committed marker makes another caller emit
 * false.
 */
final class OnceCall {

    private static final Bytes PENDING = Bytes.wrap(new byte[] {0});
    private static final Bytes COMMITTED = Bytes.wrap(new byte[] {1});

    private static final Duration FIRST_CHECK = Duration.ofMillis(5);
    private static final Duration MAX_CHECK = Duration.ofMillis(200);

    private final DefaultLeases leases;
    private final Replicas rule;
    private final ReplicatedMap<String, Bytes> markers;
    private final LeaseName id;
    private final long startedAt;

    /** Whether the subscriber is given true. The first value decides a race between the answer and a cancellation. */
    private final Sinks.One<Boolean> isGiven = Sinks.one();

    private volatile Duration check = FIRST_CHECK;

    OnceCall(DefaultLeases leases, ReplicatedMap<String, Bytes> markers, LeaseName id) {
        this.leases = leases;
        this.rule = leases.options().rule();
        this.markers = markers;
        this.id = id;
        this.startedAt = leases.node().now().nanos();
    }

    Mono<Boolean> result() {
        return Mono.defer(this::attempt)
                .repeatWhenEmpty(attempts -> attempts)
                .filter(isFirst -> !isFirst || isGiven.tryEmitValue(true).isSuccess())
                .doOnError(error -> isGiven.tryEmitValue(false))
                .doOnCancel(() -> isGiven.tryEmitValue(false))
                .onErrorMap(
                        this::leavesUnknown,
                        error -> unavailable(Failures.describe(error, rule, leases.node()), error));
    }

    /** Completes empty to be repeated. */
    private Mono<Boolean> attempt() {
        Collection<Bytes> known = markers();
        if (known.contains(COMMITTED)) { // unless it has been reset
            return caughtUp().then(Mono.fromSupplier(() -> markers().contains(COMMITTED) ? false : null));
        }
        if (!known.isEmpty()) {
            return awaitOtherCaller();
        }
        return leases.runtime()
                .hold(leases.request(id, leases.options().leaseTime()), leased -> caughtUp()
                        .then(Mono.defer(() -> markers().isEmpty() ? mark(leased.lease()) : Mono.<Boolean>empty())))
                .singleOrEmpty();
    }

    Mono<Void> reset() {
        return caughtUp()
                .thenMany(Flux.defer(() ->
                        Flux.fromIterable(markers.startingWith(id.prefix()).keySet())))
                .concatMap(key -> markers.remove(key, rule, LeaseOptions.CALL_TIMEOUT))
                .then()
                .onErrorMap(
                        this::leavesUnknown,
                        error -> new LeaseUnavailableException(
                                "Cannot tell whether the " + id + " was reset: "
                                        + Failures.describe(error, rule, leases.node()),
                                error));
    }

    private Mono<Void> caughtUp() {
        return markers.caughtUp(rule, LeaseOptions.CALL_TIMEOUT);
    }

    private Collection<Bytes> markers() {
        return markers.startingWith(id.prefix()).values();
    }

    /** Settles the marker only after its write has ended, so that a removal cannot overtake that write. */
    private Mono<Boolean> mark(LeaseRequest lease) {
        String key = id.prefix() + lease.token(); // so that no other call's marker is changed
        Mono<Void> written =
                markers.put(key, PENDING, rule, LeaseOptions.CALL_TIMEOUT).cache();
        written.onErrorComplete()
                .then(isGiven.asMono())
                // Confirmed by this member alone, which has it synced without delay.
                .flatMap(given -> given
                        ? markers.put(key, COMMITTED, Replicas.to(1), LeaseOptions.CALL_TIMEOUT)
                        : markers.remove(key))
                .onErrorComplete() // it stays pending
                .subscribe();
        return written.thenReturn(true);
    }

    private Mono<Boolean> awaitOtherCaller() {
        if (leases.node().now().nanos() - startedAt >= LeaseCore.DECISION_NANOS) {
            return Mono.error(unavailable(
                    "an earlier caller has not reported whether it received true. Its member is slow, unreachable or has"
                            + " crashed",
                    null));
        }
        Duration delay = check;
        check = delay.multipliedBy(2).compareTo(MAX_CHECK) < 0 ? delay.multipliedBy(2) : MAX_CHECK;
        return leases.runtime()
                .delay(delay)
                .then(Mono.defer(() -> leases.runtime().isClosed()
                        ? Mono.error(unavailable("the node is stopping", null))
                        : Mono.empty()));
    }

    private boolean leavesUnknown(Throwable error) {
        return error instanceof NotConfirmedException
                || error instanceof LeaseHeldException
                || error instanceof LeaseLostException
                || (error instanceof IllegalStateException && leases.runtime().isClosed());
    }

    private LeaseUnavailableException unavailable(String reason, @Nullable Throwable cause) {
        return new LeaseUnavailableException("Cannot tell whether the " + id + " is new: " + reason, cause);
    }
}
