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
        super("Cannot write to map '" + map + "' without a majority: only " + quorum.present() + of(quorum)
                + " are present, since " + quorum.since());
    }

    private static String of(Quorum quorum) {
        return quorum.present() > quorum.expected() / 2
                ? " members, at most half of those that ran together and have not left or been retired,"
                : " of " + quorum.expected() + " expected members";
    }
}
