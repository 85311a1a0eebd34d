package dev.grapevine.replicated;

import dev.grapevine.membership.Quorum;

/** Signals that a write was rejected because no majority of the cluster is present. Nothing was written. */
public final class MinorityException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception for a map.
     *
     * @param map the map's name
     * @param quorum the state that lacks a majority
     */
    public MinorityException(String map, Quorum quorum) {
        super("Cannot write to map '" + map + "' without a majority, since " + quorum.since() + ". " + quorum.advice());
    }
}
