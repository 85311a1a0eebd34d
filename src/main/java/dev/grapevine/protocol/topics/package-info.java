/**
 * Internal: the pure state machine behind topics. {@link dev.grapevine.protocol.topics.DisseminationCore} is the entry
 * point and composes the subpackages, none of which depends on this package. Its {@code FrameDispatcher} takes the
 * frames of peers, and its {@code FlowControl} limits publishers.
 *
 * <ul>
 *   <li>{@code stream}: the shared model of streams, neighbours and broadcast trees
 *   <li>{@code outbound} and {@code inbound}: the publishing and receiving sides, which do not depend on each other
 *   <li>{@code causal}, {@code replay} and {@code backpressure}: features that observe the resulting deliveries
 * </ul>
 */
@NullMarked
package dev.grapevine.protocol.topics;

import org.jspecify.annotations.NullMarked;
