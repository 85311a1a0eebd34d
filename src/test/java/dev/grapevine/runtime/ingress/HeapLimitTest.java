package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.observe.GrapevineObserver;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Drives a budget on a modelled heap of 1,000 units, whose collector runs only when the heap is full or it is forced. */
@NullMarked
class HeapLimitTest {

    private static final long HEAP = 1000;
    private static final long BUDGET = 750;
    private static final long FLOOR = 125;
    private static final Duration PAUSE = Duration.ofMillis(100);

    private long application;
    private long state;
    private long garbage;
    private long padding;
    private long nanos;
    private int readings;
    private int forced;
    private long reportedLimit;

    private final StateBudget budget = new StateBudget(
            BUDGET,
            new HeapLimit(HEAP, FLOOR, this::read, enough -> collect(), () -> nanos),
            () -> state,
            () -> 0,
            new GrapevineObserver() {
                @Override
                public void stateSizeChanged(long bytes, long limit) {
                    reportedLimit = limit;
                }
            });

    @Test
    void growthIsRefusedOnceLessThanAFifthOfTheHeapIsFree() {
        application = 500;

        fill();

        assertThat(application + state).isBetween(800L, 850L);
        assertThat(budget.refuse()).contains("the heap is full (-Xmx)");
        assertThat(forced).isLessThanOrEqualTo(2);
    }

    @Test
    void aSmallApplicationHasTheWholeBudgetWithoutAForcedCollection() {
        application = 10;

        growTo(BUDGET, 0);

        assertThat(budget.fits(1)).isFalse();
        assertThat(budget.refuse()).contains("of its 750 bytes");
        assertThat(forced).isZero();
    }

    @Test
    void threeSimultaneousBurstsFitIntoTheHeapTogether() {
        assertThat(acceptedMebibytes(2, Long.MAX_VALUE) * 3).isBetween(200L, 255L); // of 300
    }

    @Test
    void aWriterWithoutPeersOrWithoutABacklogHasAllTheFreeHeap() {
        assertThat(acceptedMebibytes(0, Long.MAX_VALUE)).isGreaterThanOrEqualTo(180);
        assertThat(acceptedMebibytes(50, 18 << 20)).isGreaterThanOrEqualTo(180);
    }

    /** Writes until the refusal, beside an application that holds 300 of 600 MiB. Nothing arrives from the peers. */
    private long acceptedMebibytes(int peers, long maxUnshared) {
        state = 0;
        LongSupplier used = () -> (300L << 20) + state;
        StateBudget large = new StateBudget(
                450L << 20,
                new HeapLimit(600L << 20, 0, used, enough -> used.getAsLong(), () -> nanos),
                () -> state,
                () -> 0,
                new GrapevineObserver() {});
        large.setPeers(peers);
        while (large.fits(1 << 20)) {
            state += 1 << 20;
            large.addUnshared(state <= maxUnshared ? 1 << 20 : 0);
        }
        return state >> 20;
    }

    @Test
    void theReserveForThePeersForcesNoCollectionOfFreshGarbage() {
        application = 100;
        budget.setPeers(2);
        growTo(200, 0);
        garbage = 400;

        budget.addUnshared(200);

        assertThat(budget.fits(1)).isTrue();
        assertThat(forced).isZero();
    }

    @Test
    void garbageCausesNoRefusal() {
        application = 250;
        garbage = 600;

        growTo(500, 0);

        assertThat(forced).isOne();
    }

    @Test
    void theShortLivedGarbageOfWritesForcesNoCollection() {
        application = 200;

        growTo(500, 3);

        assertThat(forced).isZero();
    }

    @Test
    void aSmallStateIsNotRefusedHoweverFullTheHeapIs() {
        application = 860;

        growTo(FLOOR, 0);

        assertThat(forced).isZero();
    }

    @Test
    void aWriteWithinTheGrantDoesNotReadTheHeap() {
        growTo(300, 0);
        readings = 0;

        assertThat(budget.fits(50)).isTrue();
        assertThat(readings).isZero();
    }

    @Test
    void aRemovalMakesRoomAtOnce() {
        application = 500;
        fill();
        long full = state;

        remove(1);
        growTo(full, 0);
        remove(200);
        growTo(full - 30, 0);
    }

    @Test
    void anApplicationThatHasGrownLeavesLessForTheState() {
        growTo(700, 0);
        remove(600);
        garbage = 0;
        application = 500;

        fill();

        assertThat(application + state).isBetween(800L, 850L);
    }

    @Test
    void writesResumeSoonAfterTheApplicationHasReleasedMemory() {
        application = 500;
        fill();

        garbage += application;
        application = 0;
        nanos += PAUSE.multipliedBy(20).toNanos();

        growTo(BUDGET, 0);
    }

    @Test
    void aHeapThatStaysFullSpendsUnderOnePercentOfItsTimeInForcedCollections() {
        application = 500;
        fill();

        while (nanos < Duration.ofHours(1).toNanos()) {
            nanos += PAUSE.toNanos();
            assertThat(budget.fits(1)).isFalse();
        }

        assertThat(PAUSE.multipliedBy(forced)).isLessThan(Duration.ofHours(1).dividedBy(100));
    }

    @Test
    void aReplicaRefusesItsFirstWriteIfOthersHaveFilledItAndAcceptsItAfterTheirRemovals() {
        application = 500;
        state = 340;
        sample();

        assertThat(budget.fits(1)).isFalse();
        assertThat(report()).isEqualTo(state);

        remove(40);
        assertThat(budget.fits(1)).isTrue();
    }

    @Test
    void thePaddingOfLargeValuesDoesNotCountAsFree() {
        application = 300;
        padding = 150;

        fill();

        assertThat(application + state + padding).isBetween(880L, 930L);
    }

    @Test
    void theReportedBudgetAnnouncesAFullHeap() {
        application = 500;

        growTo(290, 3);

        assertThat(report()).isBetween(320L, 350L);
    }

    private long read() {
        readings++;
        return application + state + garbage;
    }

    private long collect() {
        forced++;
        garbage = 0;
        nanos += PAUSE.toNanos();
        return application + state;
    }

    private void fill() {
        while (budget.fits(1)) {
            add(0);
        }
    }

    private void growTo(long size, long garbagePerWrite) {
        while (state < size) {
            assertThat(budget.fits(1)).as("a write at %d", state).isTrue();
            add(garbagePerWrite);
        }
    }

    private void add(long litter) {
        state++;
        garbage = application + state + garbage + litter > HEAP ? 0 : garbage + litter;
        sample();
    }

    private void remove(long size) {
        state -= size;
        garbage += size;
        sample();
    }

    private void sample() {
        budget.sampleHeap(false, () -> padding);
    }

    private long report() {
        budget.report(0, () -> "node");
        return reportedLimit;
    }
}
