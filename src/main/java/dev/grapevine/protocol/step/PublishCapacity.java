package dev.grapevine.protocol.step;

import dev.grapevine.membership.Origin;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports the capacity for publishing. The runtime queries it on the event loop before it publishes. The answers are
 * advisory: the core does not hold back a message that is submitted regardless.
 *
 * @hidden
 */
public interface PublishCapacity {

    /**
     * Returns whether publishing to a stream stays within {@code maxStreams}. If not, nothing would be published.
     *
     * @param stream the name of the topic's normal or critical stream
     */
    boolean mayPublish(String stream);

    /**
     * Returns whether another large message may be published. This is false while a peer still has much of the earlier
     * ones to fetch, because a new message would evict them. Lagging peers are ignored.
     *
     * @param nanos the current {@link Time#nanos()}
     */
    boolean hasRoomForLarge(long nanos);

    /**
     * Returns whether all peers, except lagging ones, have fetched the large messages announced to them.
     *
     * @param nanos the current {@link Time#nanos()}
     */
    boolean isLargeFetched(long nanos);

    /**
     * Returns the credit that the subscribers of all members currently grant to a flow.
     *
     * @param flow the flow
     * @return the credit in bytes, which a single message may exceed; if it is not positive, wait for
     *     {@link Effect.CreditAvailable}
     */
    long credit(PublishFlow flow);

    /**
     * Returns a pattern whose credit is used up for this flow, and thus for all matching flows of the same kind.
     *
     * @param flow the flow
     * @return the stream name for which {@link Effect.CreditAvailable} will follow, or null if there is no such pattern
     *     or the flow is feedback, which may be released for another reason
     */
    @Nullable String exhaustedPattern(PublishFlow flow);

    /**
     * Returns whether no responsive peer may still need messages that it missed or had muted,
     * or is still fetching a recent large message, which may have been accepted during the stop.
     *
     * @param nanos the current {@link Time#nanos()}
     */
    boolean isCaughtUp(long nanos);

    /**
     * Returns whether a burst waits for a lagging peer, because skipping the stream's only receiver would benefit nobody.
     *
     * @param isBacklogged tests whether a peer's outbox might shed another batch
     */
    boolean awaitsOnlyReceiver(String stream, Predicate<Origin> isBacklogged, long now);
}
