package dev.grapevine.protocol.frame;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;

/**
 * The frames that maintain the overlay in partial-view mode. See Leitão, Pereira and Rodrigues, "HyParView: a
 * membership protocol for reliable gossip-based broadcast", DSN 2007, sections 4.2 to 4.4.
 *
 * @hidden
 */
public sealed interface OverlayFrame extends Frame {

    /** The maximum length of a {@link ForwardJoin} walk, in hops. A longer walk is rejected. */
    int MAX_STEPS = 16;

    /** The length of a {@link Vacancy} walk. In a steady cluster, it leaves about 2 % of the views with a free slot. */
    int VACANCY_STEPS = 32;

    @Override
    default int size() {
        return 16;
    }

    /**
     * Joins the overlay through the receiver, which adds the sender to its active view and asks other members to do so.
     */
    record Join() implements OverlayFrame {}

    /**
     * A random walk whose last member adds a newcomer to its active view.
     *
     * @param newcomer the member that joined
     * @param address the newcomer's address
     * @param steps the remaining hops, at most {@link #MAX_STEPS}; at 0, the walk ends at the receiver
     */
    record ForwardJoin(Origin newcomer, Address address, int steps) implements OverlayFrame {
        @Override
        public int size() {
            return 16 + SizeBounds.ORIGIN + SizeBounds.text(address.host());
        }
    }

    /**
     * States that the sender has, or wants to have, the receiver in its active view. It serves as request, as
     * acceptance, and as a periodic refresh in case a frame was lost. A receiver that does not have the sender in its
     * active view responds with this frame or with {@link Disconnect}.
     *
     * @param urgent whether the sender has no neighbours, in which case it is not refused (high priority in the paper)
     */
    record Neighbour(boolean urgent) implements OverlayFrame {}

    /**
     * A random walk that advertises a member's last free slot. The first member with a free slot of its own asks it.
     *
     * @param member the member that lacks one neighbour
     * @param steps the remaining hops, at most {@link #VACANCY_STEPS}
     */
    record Vacancy(Origin member, int steps) implements OverlayFrame {
        @Override
        public int size() {
            return 16 + SizeBounds.ORIGIN;
        }
    }

    /** States that the receiver is not in the sender's active view. It also serves to refuse a request. */
    record Disconnect() implements OverlayFrame {}

    /**
     * Asks the receiver to close a link that the sender does not need. This is not a failure, and triggers no probe,
     * suspicion or redial. It extends HyParView, which has no links outside the active view.
     */
    record Release() implements OverlayFrame {}

    /**
     * Asks the receiver not to release the link within its idle timeout. It also shows a joiner that the cluster is in
     * partial-view mode.
     */
    record Keep() implements OverlayFrame {}
}
