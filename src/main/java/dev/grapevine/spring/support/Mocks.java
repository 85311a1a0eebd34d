package dev.grapevine.spring.support;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Detects a mocked node. Its publishers never complete, so waiting for one would block forever. */
public final class Mocks {

    private Mocks() {}

    /**
     * Returns whether a node is a mock, in which case its state is null or a mock itself.
     *
     * @param grapevine the node
     * @return true if it is a mock
     */
    public static boolean isMock(Grapevine grapevine) {
        @Nullable JoinState state = grapevine.currentState();
        return Stream.of(JoinState.values()).noneMatch(known -> known == state);
    }
}
