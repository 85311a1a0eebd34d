package dev.grapevine.protocol.step;

import java.util.List;

/**
 * The progress of the initial sync, as the core tracks it. {@code InitialSync} describes the stages and the components.
 *
 * @hidden
 */
public record Filling(Stage stage, List<String> missing, long entries, long expected) {

    public static final int MAX_MISSING = 16;

    public static final Filling SEEKING = new Filling(Stage.SEEKING, List.of(), 0, 0);

    public enum Stage {
        SEEKING,
        FILLING,
        FILLED,
        TIMED_OUT
    }

    public boolean isReady() {
        return stage == Stage.FILLED || stage == Stage.TIMED_OUT;
    }
}
