package dev.grapevine.transport;

import dev.grapevine.protocol.frame.Lane;

/**
 * The relative bandwidth shares of the lanes on a saturated link.
 *
 * <p>The share of an idle lane is available to the others.
 *
 * @param control the weight of membership traffic; default 4
 * @param critical the weight of critical messages; default 4
 * @param data the weight of normal messages and new map writes; default 2
 * @param bulk the weight of repairs and state transfer; default 1
 */
public record LaneWeights(int control, int critical, int data, int bulk) {

    /** The maximum weight. */
    public static final int MAX_WEIGHT = 64;

    private static final LaneWeights DEFAULT = new LaneWeights(4, 4, 2, 1);

    /**
     * Validates the weights.
     *
     * @throws IllegalArgumentException if a weight is not between 1 and {@value #MAX_WEIGHT}
     */
    public LaneWeights {
        for (int weight : new int[] {control, critical, data, bulk}) {
            if (weight < 1 || weight > MAX_WEIGHT) {
                throw new IllegalArgumentException(
                        "A lane weight must be between 1 and " + MAX_WEIGHT + ", but was " + weight);
            }
        }
    }

    /** {@return the default weights} When all lanes are busy, control and critical get 36 % each, data gets 18 %, and bulk 9 %. */
    public static LaneWeights defaults() {
        return DEFAULT;
    }

    int of(Lane lane) {
        return switch (lane) {
            case CONTROL -> control;
            case CRITICAL -> critical;
            case DATA -> data;
            case BULK -> bulk;
        };
    }
}
