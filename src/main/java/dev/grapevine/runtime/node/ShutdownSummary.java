package dev.grapevine.runtime.node;

import java.util.ArrayList;
import java.util.List;

/** Collects what a shutdown has handed over, interrupted and lost, for one log line. Thread-safe. */
final class ShutdownSummary {

    private final List<String> handedOver = new ArrayList<>();
    private final List<String> interrupted = new ArrayList<>();
    private final List<String> lost = new ArrayList<>();

    void handedOver(long count, String what) {
        add(handedOver, count, what);
    }

    void interrupted(long count, String what) {
        add(interrupted, count, what);
    }

    void lost(long count, String what) {
        add(lost, count, what);
    }

    private synchronized void add(List<String> items, long count, String what) {
        if (count > 0) {
            items.add(count + " " + what);
        }
    }

    synchronized boolean isClean() {
        return interrupted.isEmpty() && lost.isEmpty();
    }

    @Override
    public synchronized String toString() {
        return "handed over: " + list(handedOver) + "; interrupted: " + list(interrupted) + "; may be lost: "
                + list(lost);
    }

    private static String list(List<String> items) {
        return items.isEmpty() ? "nothing" : String.join(", ", items);
    }
}
