/**
 * Internal: credit-based flow control between subscribers and publishers, and the limit on what a member publishes
 * while it joins.
 *
 * <p>At the subscriber's member, {@code CreditIssuer} divides demand into credit. At the publisher,
 * {@code CreditLedger} and {@code JoinGuard} decide how much a stream may publish. {@code RemoteSubscribers} connects
 * both sides in partial-view mode.
 */
@NullMarked
package dev.grapevine.protocol.topics.backpressure;

import org.jspecify.annotations.NullMarked;
