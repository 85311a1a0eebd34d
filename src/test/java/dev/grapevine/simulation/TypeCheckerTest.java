package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What is wrong with data types is seen. */
class TypeCheckerTest {

    private static final List<String> RUNNING = List.of("a", "b");

    private final TypeChecker checker = new TypeChecker();

    @Test
    void anAdditionToACounterIsNeitherLostNorCountedTwice() {
        checker.counts("a", 5).run();
        checker.counts("dead", 2).run();
        assertThat(checker.counter(5, RUNNING)).isNull();
        assertThat(checker.counter(7, RUNNING)).isNull();
        assertThat(checker.counter(4, RUNNING)).isEqualTo("the counter shows 4, but members have added 5 to 7");
        assertThat(checker.counter(8, RUNNING)).isNotNull();
    }

    @Test
    void anElementIsNeitherLostNorRisesNorComesFromNowhere() {
        checker.adds("a", "1").run();
        checker.adds("a", "2").run();
        checker.adds("dead", "3").run();
        checker.removes("b", "2").run();
        assertThat(checker.set(Set.of("1"), RUNNING)).isNull();
        assertThat(checker.set(Set.of("1", "3"), RUNNING)).isNull();
        assertThat(checker.set(Set.of("3"), RUNNING)).contains("lacks [1]");
        assertThat(checker.set(Set.of("1", "2"), RUNNING)).contains("shows [2], which b has removed");
        assertThat(checker.set(Set.of("1", "4"), RUNNING)).contains("[4], which was never added");
    }

    @Test
    void aPresenceIsThereAsLongAsItsMemberRuns() {
        checker.enters("a", "k", "1");
        checker.enters("a", "gone", "1");
        checker.enters("a", "gone", null);
        checker.enters("dead", "k", "2");
        assertThat(checker.presences(Map.of("a k", "1"), RUNNING)).isNull();
        assertThat(checker.presences(Map.of("a k", "1", "dead k", "2"), RUNNING))
                .isNotNull();
        assertThat(checker.presences(Map.of(), RUNNING)).isNotNull();
    }
}
