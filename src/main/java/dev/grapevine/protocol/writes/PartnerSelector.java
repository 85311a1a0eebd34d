package dev.grapevine.protocol.writes;

import dev.grapevine.membership.Origin;
import java.util.List;

/** Selects random gossip peers. */
public interface PartnerSelector {

    /**
     * Returns the number of members that rumors must reach, including this one.
     *
     * @return at least 1
     */
    int members();

    /**
     * Selects peers uniformly at random.
     *
     * @param count the number of peers
     * @return that many distinct members other than this one, or all if there are fewer
     */
    List<Origin> draw(int count);
}
