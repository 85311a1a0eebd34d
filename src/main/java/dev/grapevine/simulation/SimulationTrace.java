package dev.grapevine.simulation;

import dev.grapevine.internal.Hashes;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * An order-sensitive hash of all observable steps of a run, plus the most recent steps as text. Equal hashes mean that
 * two runs took the same steps. Values that differ between processes, such as identity and enum hash codes, must not be
 * added.
 */
final class SimulationTrace {

    private static final int KEPT = 200;

    private final Deque<Step> tail = new ArrayDeque<>();
    private long hash = 1;
    private long steps;

    /** Records a step at a node, or at -1 for the whole cluster. */
    void step(long nanos, int node, String kind, String content) {
        steps++;
        mix(nanos);
        mix(node);
        mix(kind);
        mix(content);
        if (tail.size() == KEPT) {
            tail.removeFirst();
        }
        tail.addLast(new Step(nanos, node, kind, content));
    }

    void sent(long nanos, int from, Lane lane, List<Frame> frames, int lost) {
        steps++;
        mix(nanos);
        mix(((long) from << 32) | lost);
        mix(lane.name());
        for (Frame frame : frames) {
            mix(frame.getClass().getSimpleName());
            mix(frame.size());
        }
    }

    private void mix(String text) {
        int length = text.length();
        long folded = length;
        for (int i = 0; i < length; i++) {
            folded = folded * 31 + text.charAt(i);
        }
        mix(folded);
    }

    private void mix(long value) {
        hash = Hashes.splitMix(hash ^ value);
    }

    long hash() {
        return hash;
    }

    long steps() {
        return steps;
    }

    /** Returns the most recent steps as text, excluding sent frames. */
    List<String> tail() {
        return tail.stream()
                .map(step -> line(step.nanos(), step.node(), step.kind() + " " + step.content()))
                .toList();
    }

    private record Step(long nanos, int node, String kind, String content) {}

    static String line(long nanos, int node, String text) {
        Duration time = Duration.ofNanos(nanos);
        String stamp = time.toSeconds() + "."
                + String.valueOf(1_000_000_000L + time.toNanosPart()).substring(1, 7);
        return stamp + "s " + (node < 0 ? "cluster" : "node " + node) + ": " + text;
    }
}
