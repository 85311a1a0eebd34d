package dev.grapevine.faultcost;

import org.jspecify.annotations.NullMarked;

/** One number of a row. Times are milliseconds, and less is always better. */
@NullMarked
public record Figure(Column column, Measure measure) {

    public enum Column {
        MESSAGES("messages"),
        WRITES("writes"),
        READ_YOUR_WRITES("read-your-writes"),
        REQUESTS("requests"),
        JOBS("jobs"),
        LOCKS("locks"),
        ATOMIC_MAPS("atomic maps"),
        LIMITER("limiter"),
        REMOVAL("removal"),
        NEXT_REMOVAL("next removal"),
        JOB_RESTART("job restart");

        final String label;

        Column(String label) {
            this.label = label;
        }

        boolean isCall() {
            return compareTo(LIMITER) <= 0;
        }
    }

    public enum Measure {
        /** The allowance covers one more retransmission by TCP. */
        SLOWEST(500),
        /** Shows a delay of many calls that is no longer than the first call's. */
        MEAN(20),
        FAILED(2);

        final long allowance;

        Measure(long allowance) {
            this.allowance = allowance;
        }
    }
}
