package dev.grapevine.runtime.node;

import dev.grapevine.internal.Durations;
import dev.grapevine.protocol.NodeSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Divides the time of a shutdown, in nanoseconds. Its last part is reserved for the data.
 *
 * @param total the deadline
 * @param drain the limit of the wait for running work
 */
public record ShutdownTimeouts(long total, long drain) {

    public static final Duration DEFAULT = Duration.ofSeconds(25);

    private static final long RESERVE = Duration.ofSeconds(5).toNanos();

    /** When a step must have ended: this percentage of the reserve before the deadline. */
    enum Cutoff {
        WORK(100),
        RELEASE(80),
        STATE(60),
        MESSAGES(50),
        CLOSE(10),
        THREADS(6),
        END(3);

        private final int percent;

        Cutoff(int percent) {
            this.percent = percent;
        }
    }

    /** Takes null for a timeout that is not set. The default deadline grows to hold those that are. */
    public static ShutdownTimeouts of(@Nullable Duration shutdown, @Nullable Duration drain, NodeSettings settings) {
        long total = nanos(shutdown == null ? DEFAULT : shutdown);
        long available = total - reserve(total);
        long work = drain == null ? available : nanos(drain);
        long leave = leave(settings);
        boolean isLeaveRaised = leave > leave(NodeSettings.defaults());
        if (shutdown == null && (drain != null || isLeaveRaised)) {
            total = Math.max(total, leave + work + RESERVE);
        } else if (work > available || (isLeaveRaised && leave > available)) {
            throw new IllegalArgumentException("shutdownTimeout (grapevine.shutdown-timeout) allows at most "
                    + available / 1_000_000 + " ms for "
                    + (work > available
                            ? "drainTimeout (grapevine.drain-timeout)"
                            : "handOverTimeout plus leaveTimeout")
                    + "; raise it, or remove the other setting");
        }
        return new ShutdownTimeouts(total, work);
    }

    /** Returns the time that a deadline leaves for running work. */
    public static Duration defaultDrain(Duration shutdown) {
        return shutdown.minusNanos(reserve(nanos(shutdown)));
    }

    long at(Cutoff cutoff) {
        return total - reserve(total) * cutoff.percent / 100;
    }

    private static long reserve(long total) {
        return Math.min(RESERVE, total / 2);
    }

    private static long leave(NodeSettings settings) {
        return nanos(settings.antiEntropy().handOverTimeout())
                + nanos(settings.membership().leaveTimeout());
    }

    private static long nanos(Duration timeout) {
        return Durations.toNanos(timeout, Long.MAX_VALUE / 16);
    }
}
