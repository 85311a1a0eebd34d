/**
 * Internal: the core for atomic maps. {@link dev.grapevine.protocol.atomic.AtomicCore} schedules one {@code Proposer} for
 * each key with pending calls. A {@code Register} is the decoded state of a key, and {@code RegisterSweeper} finds those
 * that can be removed. The argument for safety is in {@code docs/internals/protocols.md#atomic-maps}.
 */
@NullMarked
package dev.grapevine.protocol.atomic;

import org.jspecify.annotations.NullMarked;
