package dev.grapevine.protocol.step;

import dev.grapevine.membership.Origin;
import java.util.random.RandomGenerator;

/**
 * How often in a row a job was interrupted by a worker that shut down. A deploy does that, but so does a job that calls
 * {@code System.exit} or fails a liveness probe. Only time tells them apart: deploys pause, whereas such a job ends its
 * worker whenever it runs. So the job backs off, and is given up only after about a day.
 *
 * <p>An interruption counts if its worker started after the previous interruption. From the fourth on, each counts
 * and doubles the backoff, and the 32nd ends the job. The deploy of a single member is no exception, because it looks
 * like a job that ends the older of two members.
 *
 * @param resumeAt when the job could start again after the last one that counted, in wall-clock milliseconds like the
 *     epoch of an origin
 * @hidden
 */
public record Departures(int count, long resumeAt) {

    public static final Departures NONE = new Departures(0, 0);

    /** The number of deploys in quick succession that do not delay a job. */
    private static final int TOLERATED = 3;

    private static final int MAX_COUNT = 32;

    /** A job that runs for this long starts a new count. */
    private static final long GAP_MILLIS = 900_000;

    private static final long MIN_BACKOFF_MILLIS = 30_000;
    private static final long MAX_BACKOFF_MILLIS = 3_600_000;

    /** Returns the departures after a worker has shut down during an attempt. */
    public Departures after(Origin worker, long now, RandomGenerator random) {
        if (count == 0 || now - resumeAt > GAP_MILLIS) {
            return new Departures(1, now);
        } else if (!isExcessive() && worker.epoch() <= resumeAt) {
            return this; // the same deploy
        }
        // The jitter separates the jobs that were interrupted together.
        long backoff = count < TOLERATED
                ? 0
                : JobPolicy.backoff(MIN_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS, count - TOLERATED, random);
        return new Departures(count + 1, now + backoff);
    }

    /** Returns whether the job backs off until {@link #resumeAt}. */
    public boolean isExcessive() {
        return count > TOLERATED;
    }

    /** Returns whether the job is given up. */
    public boolean isExhausted() {
        return count >= MAX_COUNT;
    }
}
