package dev.grapevine.lease;

import reactor.core.publisher.Mono;

/**
 * One term during which this member holds a name.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface Lease {

    /** {@return the name under which the lease was requested} */
    String name();

    /**
     * Returns the fencing token, with which a resource rejects a holder that was paused beyond its lease.
     *
     * <p>Under {@code majority()}, the token is higher than that of every earlier lease of this name. Under
     * {@code all()}, the two sides of a partition take their tokens from their own clocks, and get equal tokens if they
     * claim in the same millisecond. A resource should therefore store the holder's member id with the highest token.
     * It accepts a higher token, or the same token from the same holder.
     *
     * <p>After a full restart without storage, or under {@code all()} without the last holder's storage, tokens rise
     * only if the members' clocks differ by less than the length of the outage.
     *
     * @return a positive number; tokens are not consecutive
     */
    long token();

    /**
     * Returns whether the lease is still held. Blocking work should check this between its steps. The answer can be
     * outdated by the time it is used, so it does not replace the {@linkplain #token() token}.
     *
     * @return false from the holder's deadline, the cancellation of the call, or the end of the work and its
     *     protected branches, on
     */
    boolean isValid();

    /**
     * Lets a branch of the work finish under this lease, even if an operator such as {@code zip} or {@code timeout} cancels
     * it. The release waits for the branch, at most for the {@linkplain Leases#withGracePeriod grace period}.
     *
     * <pre>{@code
     * leases.run("seat/7", wait, lease -> lease.protect(seats.book(7)).timeout(limit, Mono.just(PENDING)));
     * }</pre>
     *
     * <p>The branch is cancelled when the lease is released or lost. An error that nobody waits for is logged, and
     * after a timeout the whole grace period applies.
     *
     * <p>Put the operator that cancels outside this call. Under several locks, use the innermost lease. Reads need no
     * protection. The lock's caller gets its result without waiting for the branch.
     *
     * @param branch a whole transaction or another write, including its {@code subscribeOn}
     * @param <T> the result type
     * @return the branch's result. It fails with {@link LeaseLostException} if the lease ends first
     */
    <T> Mono<T> protect(Mono<T> branch);
}
