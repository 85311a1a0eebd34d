/**
 * Internal: credit-based flow control between subscribers and publishers, and the limit on what a member publishes
 * while it joins.
 */
@NullMarked
package dev.grapevine.protocol.topics.backpressure;

import org.jspecify.annotations.NullMarked;
