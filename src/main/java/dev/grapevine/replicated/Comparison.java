package dev.grapevine.replicated;

import dev.grapevine.membership.Origin;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The result of the latest anti-entropy comparison of a map between this member and a peer.
 *
 * <p>All times are read from this member's clock.
 *
 * @param map the map's name
 * @param peer the peer
 * @param at the time of the comparison
 * @param missingHere the number of writes and removals that only the peer had applied; they may have been in flight
 * @param missingThere the number of writes and removals that only this member had applied
 * @param differsSince the time since which either side has been missing an operation, or null if nothing was missing.
 *     Writes that arrived by the next comparison do not count
 * @param equalAt the last time both replicas were equal, or null if they have not been equal since the link opened
 */
public record Comparison(
        String map,
        Origin peer,
        Instant at,
        long missingHere,
        long missingThere,
        @Nullable Instant differsSince,
        @Nullable Instant equalAt) {}
