package dev.grapevine.protocol.step;

import dev.grapevine.membership.Origin;

/**
 * How often a job was interrupted by a worker that shut down. A deploy does that, but so does a job that calls {@code
 * System.exit} or fails a liveness probe. Only such a job goes on to end the members that replace its workers, so a
 * worker counts only if it started after the last one that counted. That is at most one per deploy.
 *
 * @param lastAt when the last one was counted, in wall-clock milliseconds like the epoch of an origin
 */
public record Departures(int count, long lastAt) {

    public static final Departures NONE = new Departures(0, 0);

    /** The number of deploys in quick succession that have no consequence for a job. */
    private static final int TOLERATED = 3;

    /** The longest gap within such a succession. */
    private static final long GAP_MILLIS = 900_000;

    /** Returns the departures after a worker has shut down during an attempt. */
    public Departures after(Origin worker, long now) {
        if (count == 0 || now - lastAt > GAP_MILLIS) {
            return new Departures(1, now);
        }
        return worker.epoch() > lastAt ? new Departures(count + 1, now) : this;
    }

    /** Returns whether the last one counts as a crash. */
    public boolean isExcessive() {
        return count > TOLERATED;
    }
}
