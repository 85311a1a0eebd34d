/**
 * Internal except for {@link dev.grapevine.protocol.membership.MembershipSettings}: SWIM membership with the Lifeguard
 * extensions, as a pure state machine. The entry point is {@code SwimCore}.
 */
@NullMarked
package dev.grapevine.protocol.membership;

import org.jspecify.annotations.NullMarked;
