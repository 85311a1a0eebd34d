package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.PutClassifier.Kind.CONTESTED;
import static dev.grapevine.spring.cache.PutClassifier.Kind.LOAD;
import static dev.grapevine.spring.cache.PutClassifier.Kind.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.spring.cache.PutClassifier.Kind;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class PutClassifierTest {

    private static final long SECOND = 1_000_000_000;

    private final PutClassifier puts = new PutClassifier();

    private void miss(@Nullable String caller, long second) {
        puts.missed("tea", caller, second * SECOND);
    }

    private Kind put(@Nullable String caller, long second) {
        return puts.classify("tea", caller, second * SECOND);
    }

    @Test
    void onlyThePutThatFollowsAMissIsALoad() {
        assertThat(put("a", 0)).isEqualTo(WRITE);
        miss("a", 0);
        assertThat(put("a", 59)).isEqualTo(LOAD);
        assertThat(put("a", 59)).isEqualTo(WRITE);
    }

    @Test
    void aMissWithoutAPutLapsesAfterAMinute() {
        miss("a", 0);
        assertThat(put("a", 61)).isEqualTo(WRITE);
    }

    @Test
    void onePutAnswersBothMissesOfDoubleCheckedLocking() {
        miss("a", 0);
        miss("a", 0);
        assertThat(put("a", 0)).isEqualTo(LOAD);
        assertThat(put("a", 0)).isEqualTo(WRITE);
    }

    @Test
    void eachOfSeveralAsynchronousLoadsAnswersAMiss() {
        miss("a", 0);
        miss("a", 0);
        assertThat(put("b", 1)).isEqualTo(LOAD);
        assertThat(put("b", 2)).isEqualTo(LOAD);
        assertThat(put("b", 4)).isEqualTo(WRITE);
    }

    @Test
    void theMissesOfAKeyThatDidNotExistHideNoLaterWrite() {
        IntStream.range(0, 50).forEach(second -> miss(null, second));
        assertThat(put(null, 50)).isEqualTo(LOAD);
        assertThat(put(null, 53)).isEqualTo(WRITE);
        assertThat(put(null, 53)).isEqualTo(WRITE);
    }

    @Test
    void aWriteThatTakesTheMissOfALoadContestsThePutOfThatLoad() {
        miss("reader", 0);
        miss("reader", 0);
        assertThat(put("writer", 1)).isEqualTo(LOAD);
        assertThat(put("reader", 30)).isEqualTo(CONTESTED);

        miss(null, 40);
        assertThat(put(null, 40)).isEqualTo(LOAD);
        assertThat(put(null, 41)).isEqualTo(CONTESTED);
    }

    @Test
    void aWriteThatTakesTheOnlyMissContestsThePutOfItsCallerOnce() {
        miss("reader", 0);
        assertThat(put("writer", 1)).isEqualTo(LOAD);
        assertThat(put("reader", 30)).isEqualTo(CONTESTED);
        assertThat(put("reader", 30)).isEqualTo(WRITE);
    }

    @Test
    void aCallerWithdrawsOnlyItsOwnMisses() {
        miss("a", 0);
        puts.withdraw("tea", "b");
        puts.withdraw("tea", null);
        assertThat(put("a", 0)).isEqualTo(LOAD);

        miss("a", 0);
        puts.withdraw("tea", "a");
        assertThat(put("a", 0)).isEqualTo(WRITE);
    }

    @Test
    void loadsOfOverAMinuteEvictOnlyOnce() {
        miss("a", 0);
        assertThat(put("a", 300)).isEqualTo(WRITE);
        for (int second = 1_000; second < 4_000; second += 1_000) {
            miss("a", second);
            assertThat(put("a", second + 400)).isEqualTo(LOAD);
            assertThat(put("a", second + 400)).isEqualTo(WRITE);
        }
    }

    @ParameterizedTest
    @CsvSource({"300, 1", "4000, 4000"})
    void aFastLoadOrAMuchLaterWriteLeavesTheTimeoutAtAMinute(int first, int second) {
        miss("a", 0);
        put("a", first);
        miss("a", 10_000);
        put("a", 10_000 + second);

        miss("a", 20_000);
        assertThat(put("a", 20_061)).isEqualTo(WRITE);
    }

    @Test
    void aWriteLongAfterTheSpareMissOfAFastLoadLeavesTheTimeoutAtAMinute() {
        miss("a", 0);
        miss("b", 0);
        assertThat(put("a", 1)).isEqualTo(LOAD);
        assertThat(put("a", 600)).isEqualTo(WRITE);

        miss("a", 1_000);
        assertThat(put("a", 1_061)).isEqualTo(WRITE);
    }

    @Test
    void aWriteFarLaterThanTheLoadBeforeItLeavesTheTimeoutAtAMinute() {
        IntStream.range(0, 50).forEach(second -> miss(null, second));
        assertThat(put(null, 50)).isEqualTo(LOAD);
        assertThat(put(null, 600)).isEqualTo(WRITE);

        miss(null, 1_000);
        assertThat(put(null, 1_061)).isEqualTo(WRITE);
    }

    @Test
    void onlyTheLatestKeysAreKept() {
        IntStream.rangeClosed(0, 100_000).forEach(key -> puts.missed(key, null, 0));
        assertThat(puts.classify(0, null, 0)).isEqualTo(WRITE);
        assertThat(puts.classify(1, null, 0)).isEqualTo(LOAD);
    }
}
