package dev.grapevine.spring.support;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.StorageException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * Makes an operator's change of a store depend on a majority. The store itself accepts a change on an isolated member,
 * where it would seem to have succeeded while the others continue without it.
 */
@NullMarked
public final class MajorityGuard {

    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration STRAGGLER_TIMEOUT = Duration.ofSeconds(1);

    /** The store of the locks, which continue without disks. */
    private static final String PROBE = LeaseCore.STORE;

    /** A change that has not started. */
    public static final class NoMajorityException extends IllegalStateException {
        private static final long serialVersionUID = 1;

        NoMajorityException(String reason) {
            super("Nothing was changed, because " + reason);
        }
    }

    /** A change that this member has applied, in whole or in part. */
    public static final class UnconfirmedException extends IllegalStateException {
        private static final long serialVersionUID = 1;

        UnconfirmedException(Throwable cause) {
            super(
                    "This instance has applied the change, but no majority has confirmed it. The others act as before"
                            + " until it reaches them. " + cause.getMessage(),
                    cause);
        }
    }

    private final Grapevine node;

    public MajorityGuard(Grapevine node) {
        this.node = node;
    }

    /**
     * Catches up with a majority, or fails with {@link NoMajorityException}. It asks the members, because the failure
     * detector notices a partition only after seconds. Failed disks are no reason to refuse: a removal may free them.
     */
    public Mono<Void> check(String store) {
        return Mono.defer(() -> Mono.justOrEmpty(node.trackedQuorum()))
                .filter(quorum -> !quorum.isMajority())
                .flatMap(quorum -> Mono.error(new NoMajorityException("there is no majority. " + quorum.advice())))
                .then(node.awaitConverged(store, Replicas.majority(), CHECK_TIMEOUT))
                .onErrorResume(
                        MajorityGuard::isUnconfirmed,
                        error -> node.awaitConverged(PROBE, Replicas.majority(), CHECK_TIMEOUT))
                .onErrorMap(
                        MajorityGuard::isUnconfirmed,
                        error -> new NoMajorityException("no majority of the instances has answered"));
    }

    /** Emits the result of a change once a majority has it, or fails with {@link UnconfirmedException}. */
    public <T> Mono<T> confirm(String store, Mono<T> change) {
        return change.delayUntil(result -> node.awaitConverged(store, Replicas.majority(), CONFIRM_TIMEOUT))
                .onErrorMap(MajorityGuard::isUnconfirmed, UnconfirmedException::new);
    }

    private static boolean isUnconfirmed(Throwable error) {
        return error instanceof NotConfirmedException || error instanceof StorageException;
    }

    /** Emits the present members that do not confirm this one's writes. */
    public Mono<List<Member>> stragglers(String store) {
        return node.awaitConverged(store, Replicas.all(), STRAGGLER_TIMEOUT)
                .thenReturn(List.<Member>of())
                .onErrorResume(NotConfirmedException.class, error -> Mono.just(peersExcept(error.confirmed())));
    }

    private List<Member> peersExcept(List<Member> some) {
        return node.members().stream()
                .filter(member -> !member.id().equals(node.self().id()) && !some.contains(member))
                .toList();
    }
}
