/**
 * Internal: Spring Session repositories on a replicated map. See {@code docs/spring/sessions.md}.
 *
 * <p>{@code SessionStore} is the entry point. {@code SessionFamily} is the stored value and holds the merge rules, and
 * {@code ReadLease} decides when the local replica is current enough to read. {@code SessionTracker} derives the
 * session events from the replica.
 */
@NullMarked
package dev.grapevine.spring.session;

import org.jspecify.annotations.NullMarked;
