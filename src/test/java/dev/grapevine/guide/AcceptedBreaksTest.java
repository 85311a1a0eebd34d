package dev.grapevine.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class AcceptedBreaksTest {

    private static final String CHANGELOG = """
            ## 2.0.0
            ### Upgrade from 1.0.0
            Replace `size` with `count`.
            ### Added
            A new method.
            ## 1.0.0
            ### Upgrade from 0.1.0
            An old step.
            """;

    private static final String NO_SIZE = "line 4: cannot find method size()";

    private static List<String> violations(String list, Map<String, List<String>> errors) {
        return new AcceptedBreaks(list).violations(errors, CHANGELOG);
    }

    @Test
    void anEntryAcceptsOnlyItsErrorInItsProgram() {
        Map<String, List<String>> errors =
                Map.of("guide/maps", List.of(NO_SIZE, "line 5: other"), "README", List.of(NO_SIZE));

        assertThat(violations("# comment\n\nguide/maps | size() | Replace `size`", errors))
                .containsExactlyInAnyOrder("guide/maps, line 5: other", "README, " + NO_SIZE);
    }

    @Test
    void anEntryThatBreaksNothingIsAViolation() {
        assertThat(violations("guide/maps | size() | Replace `size`", Map.of("guide/maps", List.of())))
                .containsExactly("guide/maps has no error with 'size()'. Delete its entry");
    }

    @Test
    void anEntryMustQuoteTheNewestUpgradeSteps() {
        String list = "README | size() | A new method\nREADME | size() | An old step";

        assertThat(violations(list, Map.of("README", List.of(NO_SIZE))))
                .containsExactly(
                        "The changelog's newest upgrade steps lack 'A new method'",
                        "The changelog's newest upgrade steps lack 'An old step'");
    }

    @Test
    void anEntryNeedsAllThreeParts() {
        assertThatIllegalArgumentException().isThrownBy(() -> new AcceptedBreaks("README | size() |"));
        assertThatIllegalArgumentException().isThrownBy(() -> new AcceptedBreaks("README | size()"));
    }
}
