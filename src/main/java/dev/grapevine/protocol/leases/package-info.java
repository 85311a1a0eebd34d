/**
 * Internal: the core for leases. {@link dev.grapevine.protocol.leases.LeaseCore} follows the replicated store of claims,
 * and decides when this member's requests are granted, renewed and lost.
 */
@NullMarked
package dev.grapevine.protocol.leases;

import org.jspecify.annotations.NullMarked;
