package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HistoryCheckerTest {

    private final List<String> violations = new ArrayList<>();
    private HistoryChecker checker = new HistoryChecker(false, violations::add);

    @Test
    void eachConfirmedOperationSupersedesTheEarlierOnes() {
        assertThat(allowedReads()).containsExactly("absent");
        write("a").run();
        assertThat(allowedReads()).containsExactly("a");
        write(null).run();
        assertThat(allowedReads()).containsExactly("absent");
        write("b").run();
        assertThat(allowedReads()).containsExactly("b");
    }

    @Test
    void eitherOfTwoOverlappingWritesMayWin() {
        Runnable first = write("a");
        write("b").run();
        first.run();

        assertThat(allowedReads()).containsExactly("a", "b");
    }

    @Test
    void anUnconfirmedWriteMayTakeEffectLaterOrNever() {
        write("a");
        assertThat(allowedReads()).containsExactly("absent", "a");
        write("b").run();
        assertThat(allowedReads()).containsExactly("a", "b");
    }

    @Test
    void aReadMayMissOnlyWritesThatCompleteAfterItBegan() {
        Runnable confirmation = write("a");
        Consumer<String> overlapping = checker.beginRead(1, "k");
        confirmation.run();
        overlapping.accept(null);
        checker.beginRead(2, "k").accept(null);

        assertThat(violations).containsExactly("node 2 read k=null after the write of a at node 0 had completed");
    }

    @Test
    void aWriteSurvivesAsLongAsItsWriter() {
        write("a").run();
        checker.exited(1, true);
        checker.exited(2, true);
        assertThat(allowedReads()).containsExactly("a");
        checker.exited(0, true);
        assertThat(allowedReads()).containsExactly("absent", "a");
    }

    @Test
    void aWriteSurvivesGracefulStopsAndFewerCrashesThanItHasCopies() {
        checker.exited(2, true);
        write("a").run();
        checker.exited(0, true);
        checker.exited(0, true);
        checker.exited(1, false);

        assertThat(allowedReads()).containsExactly("a");
    }

    @Test
    void aSyncedWriteIsLostOnlyWithAsManyDisksAsItHasCopies() {
        checker = new HistoryChecker(true, violations::add);
        write("a").run();
        checker.exited(0, true);
        checker.exited(1, true);
        checker.lostDisk(1);
        assertThat(allowedReads()).containsExactly("a");
        checker.lostDisk(2);
        assertThat(allowedReads()).containsExactly("absent", "a");
    }

    private Runnable write(String value) {
        return checker.beginWrite(0, "k", value, 2);
    }

    private List<String> allowedReads() {
        return Stream.of("absent", "a", "b")
                .filter(value -> {
                    violations.clear();
                    checker.beginRead(1, "k").accept(value.equals("absent") ? null : value);
                    return violations.isEmpty();
                })
                .toList();
    }
}
