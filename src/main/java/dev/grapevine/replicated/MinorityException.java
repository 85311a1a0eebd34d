package dev.grapevine.replicated;

import dev.grapevine.membership.Quorum;

/** Signals that a write was rejected because no majority of the cluster is present. Nothing was written. */
public final class MinorityException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception for a map.
     *
     * @param map the map's name
     * @param quorum the numbers of present and expected members
     */
    public MinorityException(String map, Quorum quorum) {
        super("Map '" + map + "' takes writes where a majority is present; " + quorum.present() + " of "
                + quorum.expected() + " members are, since " + quorum.since());
    }
}
