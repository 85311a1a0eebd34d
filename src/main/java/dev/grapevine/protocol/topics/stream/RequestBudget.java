package dev.grapevine.protocol.topics.stream;

/** How many more requests may go out before the next tick, of all streams together. */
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

    /** Takes one; false if none is left. */
    public boolean take() {
        if (left == 0) {
            return false;
        }
        left--;
        return true;
    }
}
