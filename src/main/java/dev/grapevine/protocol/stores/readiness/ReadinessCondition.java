package dev.grapevine.protocol.stores.readiness;

import java.util.Locale;

/** A condition of a complete initial sync. The labels appear in the API, the health details and the log. */
public enum ReadinessCondition {
    /** The node has begun to join. */
    STARTED,
    /** Neither this node nor a linked peer is refused. */
    ACCEPTED,
    /** Each first look-up and dial has a result. */
    SEEDS,
    /** No lookup of a seed, and no dial of an address that it lists, times out. Silence may hide a cluster. */
    SEED_ANSWER,
    /** The unreached addresses, behind which the cluster may be, were retried for long enough. */
    GRACE_PERIOD,
    /** The expected members that may have the stored state have answered. */
    STORED_STATE,
    /** The data of the linked sources has arrived. */
    DATA,
    /** The data of the sources whose links closed has arrived. They may only be paused. */
    LOST_SOURCE,
    /** No source lacks data itself. */
    COMPLETE_SOURCE,
    /** The members and stores that the source knows are known here. */
    MEMBERS,
    /** The member votes, which matters because readiness lets a deploy stop the next one. */
    VOTE;

    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
