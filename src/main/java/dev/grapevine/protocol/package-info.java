/**
 * Internal except for {@link dev.grapevine.protocol.NodeSettings}: composes the pure cores of the subpackages. A core
 * maps an input to effects, and has no threads, clocks or randomness of its own.
 *
 * <ul>
 *   <li>{@code Cores} creates the cores and routes their effects, and {@code NodeCore} dispatches inputs to them.
 *   <li>{@code NodeClusterView} implements the {@code ClusterView}, through which a core reads facts that others own.
 *   <li>{@code PeerCoordinator} alone writes the {@code PeerTable}, and then notifies the cores in a fixed order.
 *   <li>The other coordinators connect the cores for stores, readiness and leaving.
 * </ul>
 */
@NullMarked
package dev.grapevine.protocol;

import org.jspecify.annotations.NullMarked;
