package dev.grapevine.transport.rsocket;

import dev.grapevine.transport.LaneScheduler;
import java.util.function.LongSupplier;

/**
 * Reports, at a limited rate, that successive reads of a connection end within a frame.
 *
 * <p>On a thin link, pings and refutations wait behind the backlog. The receiver therefore sends an unsolicited
 * KEEPALIVE with one byte of data every 200 ms while bytes arrive. At both ends, this progress answers probes,
 * postpones a verdict on the peer and prevents a stall.
 */
final class ProgressReporter {

    private final LongSupplier nanos;
    private final Runnable report;
    private boolean hasReadFrame;
    private boolean wasMidFrame;
    private long reportedAt;

    ProgressReporter(LongSupplier nanos, Runnable report) {
        this.nanos = nanos;
        this.report = report;
        this.reportedAt = nanos.getAsLong();
    }

    void frameRead() {
        hasReadFrame = true;
    }

    void readComplete(boolean hasPartialFrame) {
        boolean isMidFrame = hasPartialFrame || !hasReadFrame; // TLS holds back an incomplete record
        if (isMidFrame && wasMidFrame && nanos.getAsLong() - reportedAt >= LaneScheduler.PROGRESS_NANOS) {
            reportedAt = nanos.getAsLong();
            report.run();
        }
        wasMidFrame = isMidFrame;
        hasReadFrame = false;
    }
}
