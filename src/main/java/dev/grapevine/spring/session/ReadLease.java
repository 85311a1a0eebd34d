package dev.grapevine.spring.session;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.Replicated;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import reactor.core.publisher.Mono;

/**
 * Permits local reads for a short time after a catch-up began.
 *
 * <p>A write waits just as long for a member that does not answer. So when it completes, each member either has it or
 * must catch up before its next read, as one does that wakes from a pause.
 */
final class ReadLease {

    /** As long as {@code withReadYourWrites()} waits. */
    static final Duration LENGTH = Duration.ofMillis(250);

    private static final long RENEWAL_AGE_MILLIS = 100;

    /** Short enough for a renewal to end within the lease beside a paused member. */
    private static final Duration ALL_MEMBERS_TIMEOUT = Duration.ofMillis(100);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final Grapevine node;
    private final Replicated store;
    private final int minMembers;
    private final LongSupplier clock;
    private final AtomicLong start = new AtomicLong(Long.MIN_VALUE / 2);
    private final AtomicBoolean isRenewing = new AtomicBoolean();

    /** @param minMembers how many members, including this one, must be reachable */
    ReadLease(Grapevine node, Replicated store, int minMembers, LongSupplier clock) {
        this.node = node;
        this.store = store;
        this.minMembers = minMembers;
        this.clock = clock;
    }

    /** Returns whether a local read is current, and renews an aging lease in the background. */
    boolean isValid() {
        long age = clock.getAsLong() - start.get();
        // Writers do not wait for a member that has left, though it still serves its last requests.
        boolean isValid = age >= 0 && age < LENGTH.toMillis() && node.currentState() != JoinState.LEFT;
        if (isValid && age >= RENEWAL_AGE_MILLIS && isRenewing.compareAndSet(false, true)) {
            renew().onErrorComplete().doFinally(end -> isRenewing.set(false)).subscribe();
        }
        return isValid;
    }

    /** Catches up with all members, or with enough of them if some are slow. Fails if it cannot. */
    Mono<Void> renew() {
        return Mono.defer(() -> node.initialSync().isReady()
                ? catchUp(Replicas.all(), ALL_MEMBERS_TIMEOUT)
                        .onErrorResume(NotConfirmedException.class, late -> withSome())
                : Mono.error(new IllegalStateException("This instance has not completed its initial sync")));
    }

    private Mono<Void> withSome() {
        Mono<Void> some = catchUp(Replicas.to(Math.max(2, minMembers)), TIMEOUT);
        // The second call completes if the silent members are removed meanwhile.
        return minMembers > 1
                ? some
                : Mono.firstWithValue(
                                some.thenReturn(true),
                                catchUp(Replicas.all(), TIMEOUT).thenReturn(true))
                        .onErrorMap(none -> new IllegalStateException("No other instance has answered in time"))
                        .then();
    }

    private Mono<Void> catchUp(Replicas replicas, Duration timeout) {
        return Mono.defer(() -> {
            long began = clock.getAsLong();
            return store.caughtUp(replicas, timeout).then(Mono.fromRunnable(() -> renewed(began)));
        });
    }

    boolean lacksMajority() {
        return minMembers > 1 && node.members().size() < minMembers;
    }

    private void renewed(long began) {
        if (lacksMajority()) {
            throw new IllegalStateException(
                    "This instance sees " + node.members().size() + " of the " + minMembers
                            + " instances that are a majority of grapevine.expected-members");
        }
        long now = clock.getAsLong();
        start.updateAndGet(before -> before > now ? began : Math.max(before, began)); // the clock can be set back
    }
}
