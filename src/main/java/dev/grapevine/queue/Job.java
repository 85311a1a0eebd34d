package dev.grapevine.queue;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import java.util.Locale;

/**
 * A job as its handler receives it.
 *
 * @param <T> the job type
 */
public interface Job<T> {

    /** {@return the decoded job} */
    T value();

    /** {@return the member that sent the job} */
    Member sender();

    /** {@return the headers that the sender set, which are the same for every attempt} */
    default Headers headers() {
        return Headers.EMPTY;
    }

    /** {@return a number that increases with each job of the sender, not necessarily by one} */
    long sequence();

    /** {@return the number of this attempt, starting at 1} */
    int attempt();

    /** {@return an id that is unique in the cluster and the same for every attempt, for use as an idempotency key} */
    default String id() {
        MemberId sender = sender().id();
        return String.format(
                Locale.ROOT,
                "%016x%016x-%x-%x",
                sender.high(),
                sender.low(),
                sender().origin().epoch(),
                sequence());
    }
}
