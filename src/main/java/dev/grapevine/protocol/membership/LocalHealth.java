package dev.grapevine.protocol.membership;

/**
 * Lifeguard's local health multiplier (section IV-A). A node that receives few answers assumes that it is the slow one,
 * and extends its probe interval and timeout.
 */
final class LocalHealth {

    /** The highest score, at which probes take nine times as long. */
    static final int MAX = 8;

    private final int max;
    private int score;
    private int overload;

    /** Creates a score that ranges from 0 to {@code max}. */
    LocalHealth(int max) {
        this.max = max;
    }

    void better() {
        score = Math.max(0, score - 1);
    }

    void worse(int by) {
        score = Math.min(max, score + by);
    }

    int score() {
        return score;
    }

    /** Sets the level of overload, which needs no failed probe to rise. */
    void setOverload(int level) {
        overload = Math.min(max, level);
    }

    int overload() {
        return overload;
    }

    long scale(long nanos) {
        return nanos * (Math.max(score, overload) + 1);
    }
}
