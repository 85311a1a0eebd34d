package dev.grapevine.protocol.frame;

import dev.grapevine.membership.Origin;
import java.util.List;

/**
 * A frame of topics, stores or calls that is routed through a relay. The sender passes it to a linked member, which forwards it once to the
 * destinations.
 *
 * @param sender the original sender
 * @param to the destinations, at most {@value #MAX_RECEIVERS}, which may include the relay itself; empty once the frame
 *     has been forwarded
 * @param lane the lane on both links
 * @param frame the relayed frame; an empty digest only signals that the route is open
 * @param version the sender's protocol version, in place of a hello between members without a link; 1 for none
 * @param uptimeMillis the uptime of the sender, likewise, or 0
 * @hidden
 */
public record Relayed(Origin sender, List<Origin> to, Lane lane, Frame frame, int version, long uptimeMillis)
        implements Frame {

    /** The maximum number of destinations per frame. */
    public static final int MAX_RECEIVERS = 256;

    /** Copies the list. */
    public Relayed {
        to = List.copyOf(to);
    }

    public Relayed(Origin sender, List<Origin> to, Lane lane, Frame frame, int version) {
        this(sender, to, lane, frame, version, 0);
    }

    /** Creates a frame that advertises no version. */
    public Relayed(Origin sender, List<Origin> to, Lane lane, Frame frame) {
        this(sender, to, lane, frame, 1);
    }

    /** Returns whether a frame can be relayed. Except for a leave, membership and overlay frames concern the link that carries them. */
    public static boolean canCarry(Frame frame) {
        return frame instanceof DisseminationFrame
                || frame instanceof CallSegment
                || frame instanceof AntiEntropyFrame
                || frame instanceof StoreList
                || frame instanceof MembershipFrame.Leave
                || frame instanceof MembershipFrame.LeaveAck;
    }

    @Override
    public int size() {
        return 32 + (1 + to.size()) * SizeBounds.ORIGIN + frame.size();
    }
}
