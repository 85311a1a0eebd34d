package dev.grapevine.protocol.frame;

/** An immutable protocol message from a member to a peer. */
public sealed interface Frame
        permits MembershipFrame,
                OverlayFrame,
                DisseminationFrame,
                Relayed,
                AntiEntropyFrame,
                StoreList,
                EpidemicFrame,
                CallSegment,
                ClockFrame {

    /**
     * Returns an upper estimate of the encoded size, which is used to bound queues and batches.
     *
     * @return a positive size in bytes
     */
    int size();
}
