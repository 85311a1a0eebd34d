package dev.grapevine.runtime.node;

import java.util.ArrayList;
import java.util.List;

/** Collects what a shutdown has handed over, interrupted and lost, for one log line. Thread-safe. */
final class ShutdownSummary {

    private final List<String> handedOver = new ArrayList<>();
    private final List<String> interrupted = new ArrayList<>();
    private final List<String> lost = new ArrayList<>();
    private boolean hasAlarmingLoss;

    void handedOver(long count, String singular, String plural) {
        add(handedOver, count, count == 1 ? singular : plural);
    }

    void interrupted(long count, String what) {
        add(interrupted, count, what);
    }

    void lost(long count, String what) {
        lost(count, what, true);
    }

    /** A member that was always alone is expected to lose its state. */
    synchronized void lost(long count, String what, boolean isAlarming) {
        add(lost, count, what);
        hasAlarmingLoss |= isAlarming && count > 0;
    }

    private synchronized void add(List<String> items, long count, String what) {
        if (count > 0) {
            items.add(count + " " + what);
        }
    }

    synchronized boolean isClean() {
        return interrupted.isEmpty() && !hasAlarmingLoss;
    }

    /** Returns the end of the log line. Operators search for its labels, so a healthy stop omits those of faults. */
    synchronized String details() {
        if (isClean()) {
            return handedOver.isEmpty() ? "" : ", after handing over " + String.join(" and ", handedOver);
        }
        return "; handed over: " + list(handedOver) + "; interrupted: " + list(interrupted) + "; may be lost: "
                + list(lost);
    }

    private static String list(List<String> items) {
        return items.isEmpty() ? "nothing" : String.join(", ", items);
    }
}
