package dev.grapevine.protocol.topics.stream;

/** Limits the requests of all streams together between two ticks. */
public final class RequestBudget {

    private int left = Limits.REQUESTS_PER_TICK;

    public void renew() {
        left = Limits.REQUESTS_PER_TICK;
    }

    public boolean isEmpty() {
        return left == 0;
    }

    public int left() {
        return left;
    }

    /** Takes one request from the budget; returns false if none is left. */
    public boolean take() {
        if (left == 0) {
            return false;
        }
        left--;
        return true;
    }
}
