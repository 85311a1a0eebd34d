package dev.grapevine.protocol.frame;

import dev.grapevine.clock.Dot;
import dev.grapevine.membership.Origin;
import java.util.List;

/**
 * The frames of one rumor-mongering exchange (Demers et al. 1987, section 1.4): an offer, an optional answer, and
 * optional feedback on the rumors received. The rumors are store operations. Each frame states which response it
 * expects, so members with different strategies interoperate. {@link TreeUpdate} maintains the trees that replace rumors
 * by default.
 *
 * @hidden
 */
public sealed interface EpidemicFrame extends Frame {

    /** The maximum number of rumors, and of verdicts, per frame. */
    int MAX_RUMORS = 64;

    /** The maximum value of a rumor's counter. */
    int MAX_COUNT = 1 << 16;

    /**
     * The identity of a rumor.
     *
     * @param store the store name
     * @param dot the dot of the operation
     */
    record Name(String store, Dot dot) {}

    /**
     * A rumor as it is sent.
     *
     * @param store the store name
     * @param operation the operation
     * @param count the rumor's age in rounds if the stop rule uses age, otherwise the sender's contact counter; 0 to
     *     {@value #MAX_COUNT}
     */
    record Rumor(String store, Operation operation, int count) {
        /** Returns the identity of the rumor. */
        public Name name() {
            return new Name(store, operation.dot());
        }
    }

    /**
     * Feedback on whether a rumor was new to its receiver.
     *
     * @param name the identity of the rumor
     * @param useful whether the receiver did not know the rumor when its round began
     * @param count the receiver's own contact counter; {@value #MAX_COUNT} if it has stopped spreading the rumor
     */
    record Verdict(Name name, boolean useful, int count) {}

    /**
     * Starts an exchange: a push, a pull, or both.
     *
     * @param rumors the sender's active rumors, at most {@value #MAX_RUMORS}; empty for a pure pull
     * @param asks whether the sender pulls the receiver's active rumors
     * @param judges whether the sender requests feedback
     */
    record Offer(List<Rumor> rumors, boolean asks, boolean judges) implements EpidemicFrame {
        @Override
        public int size() {
            return 16 + sizeOf(rumors);
        }
    }

    /**
     * The response to a pull.
     *
     * @param rumors the sender's active rumors, except those that it has just received; at most {@value #MAX_RUMORS}
     * @param verdicts the feedback on the rumors that it received, at most {@value #MAX_RUMORS}
     * @param judges whether the sender requests feedback
     */
    record Answer(List<Rumor> rumors, List<Verdict> verdicts, boolean judges) implements EpidemicFrame {
        @Override
        public int size() {
            int size = 16 + sizeOf(rumors);
            for (Verdict verdict : verdicts) {
                size += sizeOf(verdict);
            }
            return size;
        }
    }

    /**
     * Feedback on received rumors.
     *
     * @param verdicts at most {@value #MAX_RUMORS} verdicts
     */
    record Verdicts(List<Verdict> verdicts) implements EpidemicFrame {
        @Override
        public int size() {
            int size = 16;
            for (Verdict verdict : verdicts) {
                size += sizeOf(verdict);
            }
            return size;
        }
    }

    /**
     * Changes the sender's link in the broadcast trees of some writers.
     *
     * @param kind the change
     * @param positions the sender's position in each tree, at most {@value #MAX_POSITIONS}
     */
    record TreeUpdate(Kind kind, List<Position> positions) implements EpidemicFrame {

        /** The maximum number of positions per frame. */
        public static final int MAX_POSITIONS = 1024;

        /** The changes, in the order of their codes on the wire. */
        public enum Kind {
            /** The sender has the batches up to the position. */
            ANNOUNCE,
            /** The sender asks for the batches after the position, and for all later ones. */
            GRAFT,
            /** The sender is neither parent nor child of the receiver, and asks for another announcement. */
            DETACH,
            /** The sender asks for the one batch at the position. */
            REQUEST
        }

        /**
         * A position in a writer's batches.
         *
         * @param writer the root of the tree
         * @param sequence the number of a batch, or 0 before the first
         */
        public record Position(Origin writer, long sequence) {}

        @Override
        public int size() {
            return 16 + 34 * positions.size();
        }
    }

    private static int sizeOf(List<Rumor> rumors) {
        int size = 0;
        for (Rumor told : rumors) {
            size += 8 + SizeBounds.text(told.store()) + told.operation().size();
        }
        return size;
    }

    private static int sizeOf(Verdict verdict) {
        return 48 + SizeBounds.text(verdict.name().store());
    }
}
