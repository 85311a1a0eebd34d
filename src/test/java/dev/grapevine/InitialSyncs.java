package dev.grapevine;

import dev.grapevine.replicated.InitialSync;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** States of the initial sync without unmet conditions. */
@NullMarked
public final class InitialSyncs {

    public static final InitialSync SEEKING = of(InitialSync.Stage.SEEKING, List.of(), 0, 0);
    public static final InitialSync COMPLETE = of(InitialSync.Stage.COMPLETE, List.of(), 0, 0);

    private InitialSyncs() {}

    public static InitialSync of(InitialSync.Stage stage, List<String> missing, long entries, long expected) {
        return new InitialSync(stage, missing, entries, expected, List.of(), List.of());
    }
}
