package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.LinkEvent.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@NullMarked
class IsolationCheckerTest {

    private static final int IMPAIRED = 2;

    private final List<LinkEvent> events = new ArrayList<>();

    @BeforeEach
    void recordRoundsThatReachOnlyTheHealthyMembers() {
        for (long round = 0; round < 5_000; round += 500) {
            events.add(new LinkEvent(Kind.ROUND, 0, 0, round, round));
            for (Kind kind : EnumSet.range(Kind.MESSAGE, Kind.FEED_MESSAGE)) {
                events.add(new LinkEvent(kind, 0, 0, round, round));
                events.add(new LinkEvent(kind, 0, 1, round, round));
            }
        }
        events.add(new LinkEvent(Kind.TOTAL_PUBLISHED, 0, 0, 10, 0));
        feedAt(0, 10, 0);
        feedAt(1, 10, 0);
        feedAt(IMPAIRED, 0, 10);
    }

    @Test
    void oneShortHoldUpAndAGapAtTheImpairedMemberAreAccepted() {
        delay(Kind.MESSAGE, 500, 1_000);
        delay(Kind.WRITE, 1_000, 500);
        assertThat(violations()).isEmpty();
        assertThat(checker().longestHealthyDelay()).isEqualTo(1_000);
        assertThat(checker().longestImpairedDelay()).isEqualTo(IsolationChecker.NEVER);
    }

    @ParameterizedTest
    @EnumSource(names = {"MESSAGE", "WRITE", "REQUEST", "MAJORITY_WRITE", "KEYED_JOB", "FEED_MESSAGE"})
    void aLongHoldUpIsReported(Kind kind) {
        delay(kind, 500, 1_001);
        assertThat(violations()).singleElement().asString().contains("1001 ms (first " + kind);
    }

    @Test
    void aSecondHoldUpIsReported() {
        delay(Kind.MESSAGE, 500, 400);
        delay(Kind.MESSAGE, 3_000, 600);
        assertThat(violations()).singleElement().asString().contains("400 ms", "600 ms");
    }

    @Test
    void shortDelaysThatOverlapAddUp() {
        delay(Kind.MESSAGE, 500, 600);
        delay(Kind.MESSAGE, 1_000, 600);
        assertThat(violations()).singleElement().asString().contains("1100 ms");
    }

    @Test
    void anOperationThatNeverCompletesIsReported() {
        events.remove(new LinkEvent(Kind.REQUEST, 0, 1, 500, 500));
        assertThat(violations()).containsExactly("REQUEST from 0 to 1 at 500 never completed");
    }

    @Test
    void aGapAtAHealthyMemberAndASilentLossAtTheImpairedOneAreReported() {
        feedAt(1, 9, 1);
        feedAt(IMPAIRED, 5, 4);
        assertThat(violations())
                .containsExactly(
                        "Member 1 has 9 of 10 feed messages, and gaps for 1",
                        "Member 2 has 5 of 10 feed messages, and gaps for 4");
    }

    private void feedAt(int member, long received, long inGaps) {
        events.add(new LinkEvent(Kind.TOTAL_RECEIVED, member, member, received, 0));
        events.add(new LinkEvent(Kind.TOTAL_IN_GAPS, member, member, inGaps, 0));
    }

    private void delay(Kind kind, long round, long millis) {
        events.replaceAll(event -> event.kind() == kind && event.value() == round
                ? new LinkEvent(kind, event.from(), event.to(), round, round + millis)
                : event);
    }

    private IsolationChecker checker() {
        return new IsolationChecker(3, IMPAIRED, 0, events);
    }

    private List<String> violations() {
        return checker().violations(Duration.ofMillis(250), Duration.ofSeconds(1), 1);
    }
}
