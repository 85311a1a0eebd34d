package dev.grapevine.protocol.stores;

import dev.grapevine.membership.Origin;
import java.util.List;

/** What {@link InventorySync} needs of the quorum: its pages carry the voter state, and its scans earn the vote. */
public interface Voters {

    /**
     * A linked peer whose state is applied here.
     *
     * @param censusHash the hash of its census when the sync began; 0 if it has none
     */
    record Peer(Origin origin, boolean isRecovered, boolean isRestarted, long censusHash) {}

    /** Returns whether this member has every write that it, or a member whose slot it has, has confirmed. */
    boolean isRecovered();

    boolean isRestarted();

    /** Returns whether this member has synced with a voter, and needs more of them for its own vote. */
    boolean isJoiningVoters();

    /** Returns how many members may hold state, both present and absent. */
    int knownMembers();

    int majority();

    long censusHash();

    /** Returns the peers to sync with again, because they may have gained a vote or become informed meanwhile. */
    List<Origin> worthRescanning();

    void synced(Peer peer);
}
