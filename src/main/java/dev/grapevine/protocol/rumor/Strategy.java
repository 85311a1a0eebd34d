package dev.grapevine.protocol.rumor;

import dev.grapevine.protocol.rumor.StopRule.Age;
import dev.grapevine.protocol.rumor.StopRule.Counter;
import java.util.List;

/**
 * Defines how a rumor spreads and when it stops. A simple epidemic ({@link #PUSH}, {@link #PULL}, {@link #PUSH_PULL})
 * continues until all members are expected to have the rumor. In rumor mongering, each member decides independently
 * when spreading is not worthwhile any more. This saves most of the traffic, but occasionally misses a few members (see
 * {@code docs/internals/simulations.md#rumors}). Configuration uses the names returned by {@link #name()}.
 *
 * @param direction the direction in which rumors travel in a contact
 * @param stop when a member stops spreading a rumor
 * @param judgement whether recipients report if they already had the rumor. A simple epidemic does not use feedback
 * @param minimisation whether, when both sides of a contact have the rumor, only the side with the lower counter
 *     increments it, or both if they are equal (Demers et al. 1987, section 1.4); requires push-pull, a counter and
 *     feedback
 */
public record Strategy(Direction direction, StopRule stop, Judgement judgement, boolean minimisation) {

    /** The feedback mode, which determines whether the sender learns if a contact was useful. */
    public enum Judgement {
        /** The recipient reports whether it had the rumor before the round. */
        FEEDBACK,
        /** The recipient sends no feedback. */
        BLIND
    }

    /** Extra rounds that allow for randomness and message loss: 99% of epidemics complete within them. */
    private static final int MARGIN = 4;

    /** Informed members push the rumor until all members are expected to have it. */
    public static final Strategy PUSH = simple(Direction.PUSH);

    /** All members pull until all are expected to have the rumor. */
    public static final Strategy PULL = simple(Direction.PULL);

    /** All members push and pull until all are expected to have the rumor. */
    public static final Strategy PUSH_PULL = simple(Direction.PUSH_PULL);

    /** Push-pull with feedback, minimisation and a counter of 3, which rarely misses even one of 1,000 members. */
    public static final Strategy RUMOR_MONGERING =
            rumorMongering(Direction.PUSH_PULL, new Counter(3), Judgement.FEEDBACK, true);

    /**
     * Pushes each write once, along a broadcast tree, instead of spreading it in rounds. This is the default. A
     * member uses {@link #RUMOR_MONGERING} instead if it changes any other of the {@link RumorSettings}, or has a gossip
     * budget.
     *
     * @since 0.9.0
     */
    public static final Strategy TREES = new Strategy(Direction.PUSH, new Age(0), Judgement.FEEDBACK, false);

    /**
     * Validates the combination.
     *
     * @throws IllegalArgumentException if a simple epidemic uses feedback, or minimisation is enabled without
     *     push-pull, a counter and feedback
     */
    public Strategy {
        boolean isTrees = direction == Direction.PUSH && stop.equals(new Age(0));
        if (stop instanceof Age && judgement == Judgement.FEEDBACK && !isTrees) {
            throw new IllegalArgumentException(
                    "judgement must be BLIND with the stop rule " + stop + ", but was FEEDBACK");
        }
        boolean canMinimise =
                direction == Direction.PUSH_PULL && stop instanceof Counter && judgement == Judgement.FEEDBACK;
        if (minimisation && !canMinimise) {
            throw new IllegalArgumentException(
                    "minimisation must be used with PUSH_PULL, a Counter and FEEDBACK, but was used with " + direction
                            + ", " + stop + " and " + judgement);
        }
    }

    private static Strategy simple(Direction direction) {
        return new Strategy(direction, new Age(MARGIN), Judgement.BLIND, false);
    }

    /**
     * Returns a rumor mongering strategy.
     *
     * @param direction the direction in which rumors travel
     * @param stop a counter or a coin
     * @param judgement the feedback mode
     * @param minimisation whether only the side with the lower counter increments it
     * @return the strategy
     * @throws IllegalArgumentException if the combination is invalid
     */
    public static Strategy rumorMongering(
            Direction direction, StopRule stop, Judgement judgement, boolean minimisation) {
        if (stop instanceof Age) {
            throw new IllegalArgumentException("stop must be a Counter or a Coin for rumor mongering, but was " + stop);
        }
        return new Strategy(direction, stop, judgement, minimisation);
    }

    /**
     * Returns the predefined strategy with the given name.
     *
     * @param name {@code trees}, {@code push}, {@code pull}, {@code push-pull} or {@code rumor-mongering}
     * @return {@link #TREES}, {@link #PUSH}, {@link #PULL}, {@link #PUSH_PULL} or {@link #RUMOR_MONGERING}
     * @throws IllegalArgumentException if the name is unknown
     */
    public static Strategy named(String name) {
        for (Strategy strategy : List.of(TREES, PUSH, PULL, PUSH_PULL, RUMOR_MONGERING)) {
            if (strategy.name().equals(name)) {
                return strategy;
            }
        }
        throw new IllegalArgumentException(
                "strategy must be trees, push, pull, push-pull or rumor-mongering, but was '" + name + "'");
    }

    /**
     * Returns the name of this kind of strategy.
     *
     * @return {@code trees}, {@code push}, {@code pull}, {@code push-pull} or {@code rumor-mongering}
     */
    public String name() {
        if (!(stop instanceof Age)) {
            return "rumor-mongering";
        } else if (equals(TREES)) {
            return "trees";
        }
        return switch (direction) {
            case PUSH -> "push";
            case PULL -> "pull";
            case PUSH_PULL -> "push-pull";
        };
    }
}
