/**
 * Internal: the core for leases. {@link dev.grapevine.protocol.leases.LeaseCore} follows the replicated store of claims,
 * and decides when this member's requests are granted, renewed and lost.
 *
 * <ul>
 *   <li>{@code LeaseContender} acquires and releases one name.
 *   <li>{@code HeldClaim} keeps the deadline of a claim that has won, and {@code LeaseRenewer} renews such claims
 *       together.
 *   <li>{@code ClaimTable} records when each claim was first seen, and {@code Rivals} decides whose turn it is.
 *   <li>{@code ClaimSweeper} removes unused claims.
 *   <li>{@code LeaseAgenda} holds the timers, and shares confirmations among names.
 * </ul>
 */
@NullMarked
package dev.grapevine.protocol.leases;

import org.jspecify.annotations.NullMarked;
