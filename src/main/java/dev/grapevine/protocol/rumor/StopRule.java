package dev.grapevine.protocol.rumor;

import dev.grapevine.internal.Arguments;
import java.util.random.RandomGenerator;

/**
 * Decides when a member stops spreading a rumor. Every rule is capped at {@value #MOST_ROUNDS} rounds, because a rumor
 * that is never pulled would otherwise stay active forever, and a dishonest peer could keep one active.
 */
public sealed interface StopRule {

    /** The maximum number of rounds for which a member spreads a rumor, regardless of the rule. */
    int MOST_ROUNDS = 256;

    /**
     * The maximum {@code k}. At this value, a {@link Coin} lets one rumor in three thousand reach {@link #MOST_ROUNDS}.
     */
    int MOST_K = 32;

    /** The maximum {@code margin} of {@link Age}. */
    int MOST_MARGIN = 128;

    /**
     * Stops by the age that travels with the rumor (Karp et al., <em>Randomized rumor spreading</em>, 2000, section 2).
     * All members stop in the same round, a few rounds after all are expected to have the rumor. Simple epidemics use
     * this rule.
     *
     * @param margin number of rounds beyond the expected number, 0 to {@value #MOST_MARGIN}
     */
    record Age(int margin) implements StopRule {

        /**
         * Validates the margin.
         *
         * @throws IllegalArgumentException if it is out of range
         */
        public Age {
            check(0, margin, MOST_MARGIN, "margin");
        }

        /**
         * Returns the age at which a rumor stops.
         *
         * @param direction the direction in which the rumor travels
         * @param fanout number of peers that each member contacts per round
         * @param members size of the cluster
         * @return the age in rounds
         */
        public int rounds(Direction direction, int fanout, int members) {
            return (int) Math.ceil(expectedRounds(direction, fanout, members)) + margin;
        }
    }

    /**
     * Stops after {@code k} unnecessary contacts, in which the peer already had the rumor (Demers et al. 1987, section
     * 1.4). With feedback, the contacts of one round count as one, and a useful contact resets the count. Without
     * feedback, every contact counts.
     *
     * @param k the number of contacts, 1 to {@value #MOST_K}
     */
    record Counter(int k) implements StopRule {

        /**
         * Validates {@code k}.
         *
         * @throws IllegalArgumentException if it is out of range
         */
        public Counter {
            check(1, k, MOST_K, "k");
        }

        /**
         * Returns the count after a round with feedback.
         *
         * @param count the count before the round
         * @param useful number of the round's contacts in which the peer did not have the rumor
         * @param useless number of the round's contacts in which the peer already had the rumor
         * @return the new count
         */
        public int afterFeedback(int count, int useful, int useless) {
            if (useful > 0) {
                return 0;
            }
            return useless > 0 ? count + 1 : count;
        }

        /**
         * Returns the count after a round without feedback.
         *
         * @param count the count before the round
         * @param contacts number of the round's contacts
         * @return the new count
         */
        public int afterBlind(int count, int contacts) {
            return count + contacts;
        }

        /**
         * Returns whether the count has reached {@code k}.
         *
         * @param count the count
         * @return true if the member stops spreading the rumor
         */
        public boolean isOver(int count) {
            return count >= k;
        }
    }

    /**
     * Stops with probability {@code 1/k} after each unnecessary contact or, without feedback, after every contact
     * (Demers et al. 1987, section 1.4).
     *
     * @param k the inverse of the probability, 1 to {@value #MOST_K}
     */
    record Coin(int k) implements StopRule {

        /**
         * Validates {@code k}.
         *
         * @throws IllegalArgumentException if it is out of range
         */
        public Coin {
            check(1, k, MOST_K, "k");
        }

        /**
         * Tosses the coin once per contact.
         *
         * @param contacts number of contacts that count
         * @param random the source of randomness
         * @return true if the member stops spreading the rumor
         */
        public boolean falls(int contacts, RandomGenerator random) {
            for (int i = 0; i < contacts; i++) {
                if (random.nextInt(k) == 0) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * Returns the expected number of rounds until all members have a rumor. At first the informed members grow
     * exponentially. Then the uninformed fraction shrinks, by a constant factor under push (Pittel, <em>On spreading a
     * rumor</em>, 1987) and by squaring under pull (Karp et al. 2000, section 1). Accurate to half a round for 100 to
     * 10,000 members without message loss.
     *
     * @param direction the direction in which rumors travel
     * @param fanout number of peers that each member contacts per round
     * @param members size of the cluster
     * @return the number of rounds
     */
    static double expectedRounds(Direction direction, int fanout, int members) {
        double n = Math.max(2, members);
        double growth = Math.log(n) / Math.log1p(direction == Direction.PUSH_PULL ? 2.0 * fanout : fanout);
        double squaring = Math.max(0, Math.log(Math.log(n))) / Math.log1p(fanout);
        return switch (direction) {
            case PUSH -> growth + Math.log(n) / fanout + 1.0;
            case PULL -> growth + squaring + 0.8;
            case PUSH_PULL -> growth + squaring + 0.25;
        };
    }

    private static void check(int least, int value, int most, String name) {
        Arguments.check(value >= least && value <= most, name + " must be between " + least + " and " + most, value);
    }
}
