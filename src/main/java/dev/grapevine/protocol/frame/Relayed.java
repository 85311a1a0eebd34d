package dev.grapevine.protocol.frame;

import dev.grapevine.membership.Origin;
import java.util.List;

/**
 * What a member says about topics by way of another: the sender gives it to one to whom it has a link, who passes it on, once, to
 * those for whom it is.
 *
 * @param sender who says it
 * @param to whom the receiver is to pass it on to, at most {@value #MAX_RECEIVERS}; the receiver itself if it is named; nobody
 *     when it has been passed on
 * @param lane the lane on which it travels, on both links
 * @param frame what is said; a digest of no streams says only that this way is open
 * @param version the newest protocol version common to sender and relay, in place of a hello between members without a link
 */
public record Relayed(Origin sender, List<Origin> to, Lane lane, DisseminationFrame frame, int version)
        implements Frame {

    /** Most members for whom one frame is. */
    public static final int MAX_RECEIVERS = 256;

    /** Copies the list. */
    public Relayed {
        to = List.copyOf(to);
    }

    /** A frame that advertises no version. */
    public Relayed(Origin sender, List<Origin> to, Lane lane, DisseminationFrame frame) {
        this(sender, to, lane, frame, 1);
    }

    @Override
    public int size() {
        return 32 + (1 + to.size()) * Sizes.ORIGIN + frame.size();
    }
}
