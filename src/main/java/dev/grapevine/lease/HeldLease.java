package dev.grapevine.lease;

import dev.grapevine.membership.Member;
import java.time.Instant;
import java.util.Optional;

/**
 * A lock or a leadership, as one member's replica shows it. Immutable.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface HeldLease {

    /** {@return the name of the lease} */
    String name();

    /** {@return the holder; empty if it has left or failed, and its lease has yet to expire} */
    Optional<Member> holder();

    /** {@return when the lease was acquired, by its holder's clock} */
    Instant since();
}
