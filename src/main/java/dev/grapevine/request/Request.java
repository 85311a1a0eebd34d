package dev.grapevine.request;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.Optional;

/**
 * A request as its handler receives it.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <Q> the request type
 */
public interface Request<Q> {

    /** {@return the decoded request} */
    Q value();

    /** {@return the member that made the call} */
    Member sender();

    /** {@return the headers that the caller set with {@link CallOptions#withHeaders}} */
    Headers headers();

    /** {@return whether the caller used {@link RequestService#stream}, and so receives every reply instead of only the first} */
    boolean isStream();

    /**
     * Returns the time until the caller's deadline, at which the handler is cancelled. It does not depend on the
     * members' clocks being synchronized.
     *
     * @return the remaining time, which is never negative; empty for a stream without a timeout
     */
    Optional<Duration> timeLeft();

    /**
     * Returns whether the call has been cancelled: by its caller, at its deadline, or because the caller is gone or this
     * responder is stopping. A handler that blocks should check this between its steps and return early; its
     * thread is interrupted 10 s later.
     *
     * @return true if nobody will receive the reply
     */
    boolean isCancelled();
}
