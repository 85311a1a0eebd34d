package dev.grapevine.protocol.step;

import static dev.grapevine.protocol.step.CallEvent.Cause.ABANDONED;
import static dev.grapevine.protocol.step.CallEvent.Cause.HANDLER_FAILED;
import static dev.grapevine.protocol.step.CallEvent.Cause.NOT_RETRYABLE;
import static dev.grapevine.protocol.step.CallEvent.Cause.RESPONDER_LOST;
import static dev.grapevine.protocol.step.CallEvent.Cause.TIMED_OUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.step.CallEvent.Cause;
import dev.grapevine.protocol.step.JobPolicy.History;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JobPolicyTest {

    private static final long SECOND = 1_000_000_000L;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theBackoffDoublesUpToItsLimitUntilTheAttemptsAreUsedUp(boolean isStored) {
        assertThat(decisions(5, isStored, HANDLER_FAILED, TIMED_OUT, HANDLER_FAILED, HANDLER_FAILED, TIMED_OUT))
                .containsExactly("1 s", "2 s", "4 s", "5 s", "dead");
        assertThat(decisions(5, isStored, NOT_RETRYABLE)).containsExactly("dead");
    }

    @Test
    void aSentJobCountsLostWorkersAsAttemptsAndIsIsolatedBeforeItsLast() {
        assertThat(decisions(4, false, RESPONDER_LOST, RESPONDER_LOST, ABANDONED, ABANDONED))
                .containsExactly("0 s", "2 s, 1 at a time", "4 s, 1 at a time", "dead");
        assertThat(decisions(2, false, RESPONDER_LOST)).containsExactly("0 s, 1 at a time");
    }

    @Test
    void aStoredJobEndsAfterFourCrashesWithoutAFailureBetweenThem() {
        assertThat(decisions(1, true, RESPONDER_LOST, RESPONDER_LOST, ABANDONED, RESPONDER_LOST, RESPONDER_LOST))
                .containsExactly("0 s", "30 s, 16 at a time", "0 s, 16 at a time", "60 s, 1 at a time", "dead");
        assertThat(decisions(2, true, RESPONDER_LOST, HANDLER_FAILED, RESPONDER_LOST))
                .containsExactly("0 s", "1 s", "0 s");
    }

    @Test
    void aSuspectStartsOnlyWithinItsOwnConcurrencyAndThatOfTheRunningSuspects() {
        assertThat(mayStart(1)).isTrue();
        assertThat(mayStart(2, 2)).isTrue();
        assertThat(mayStart(JobPolicy.UNLIMITED, 1)).isTrue();
        assertThat(mayStart(1, 2)).isFalse();
        assertThat(mayStart(2, 1)).isFalse();
        assertThat(mayStart(2, 2, 2)).isFalse();
    }

    private static boolean mayStart(int concurrency, Integer... running) {
        return JobPolicy.mayStart(concurrency, List.of(running), Integer::intValue);
    }

    /** Describes what follows each attempt, without jitter. */
    private static List<String> decisions(int maxAttempts, boolean isStored, Cause... causes) {
        JobPolicy policy = new JobPolicy(maxAttempts, SECOND, 5 * SECOND, SECOND, isStored);
        List<String> decisions = new ArrayList<>();
        History history = History.NONE;
        for (Cause cause : causes) {
            history = policy.after(history, history.attempts() + 1, cause, null);
            long delay = policy.delay(history, cause, () -> 0);
            int concurrency = policy.concurrency(history);
            String isolation = concurrency == JobPolicy.UNLIMITED ? "" : ", " + concurrency + " at a time";
            decisions.add(delay == JobPolicy.NEVER ? "dead" : delay / SECOND + " s" + isolation);
        }
        return decisions;
    }
}
