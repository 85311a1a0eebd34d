package dev.grapevine.spring.support;

import dev.grapevine.replicated.InitialSync;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** An {@link InitialSync} as the actuator's field {@code filling}. */
@NullMarked
public record FillingView(String stage, List<String> missing, long entries, long expected, boolean ready) {

    public static FillingView of(InitialSync sync) {
        String stage =
                switch (sync.stage()) {
                    case SYNCING -> "FILLING";
                    case COMPLETE -> "FILLED";
                    default -> sync.stage().name();
                };
        return new FillingView(stage, sync.missing(), sync.entries(), sync.expected(), sync.isReady());
    }
}
