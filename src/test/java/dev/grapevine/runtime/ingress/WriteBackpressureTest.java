package dev.grapevine.runtime.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

class WriteBackpressureTest {

    private static final int LARGE = WriteBackpressure.BYTES_PER_TURN / 2;

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private boolean isThere;
    private final WriteBackpressure room = new WriteBackpressure(() -> isThere, time);
    private final List<Integer> over = new ArrayList<>();

    private Disposable call(int number, int size) {
        return room.await(size).subscribe(nothing -> {}, error -> {}, () -> over.add(number));
    }

    private void roomComes() {
        isThere = true;
        room.resume();
        time.advanceTime();
    }

    @Test
    void whereThereIsRoomNobodyWaits() {
        isThere = true;
        StepVerifier.create(room.await(LARGE)).verifyComplete();
    }

    @Test
    void aCallWaitsForRoomButNotLongerThanASecond() {
        call(1, 1);
        time.advanceTimeBy(Duration.ofMillis(999));
        assertThat(over).isEmpty();
        time.advanceTimeBy(Duration.ofMillis(1));
        assertThat(over).containsExactly(1);
        call(2, 1);
        roomComes();
        assertThat(over).containsExactly(1, 2);
    }

    @Test
    void callsGoOnInTheirOrderAndOnlySoManyAtATimeAsTheirNextWritesHaveRoom() {
        for (int i = 0; i < 5; i++) {
            call(i, LARGE);
        }
        roomComes();
        assertThat(over).containsExactly(0, 1);
        time.advanceTimeBy(Duration.ofMillis(1));
        assertThat(over).containsExactly(0, 1, 2, 3);
        isThere = false; // filled by what the first ones wrote next
        time.advanceTimeBy(Duration.ofMillis(100));
        assertThat(over).hasSize(4);
        roomComes();
        assertThat(over).containsExactly(0, 1, 2, 3, 4);
    }

    @Test
    void aSingleCallOfAnySizeGoesOn() {
        call(1, 3 * LARGE);
        roomComes();
        assertThat(over).containsExactly(1);
    }

    @Test
    void whoComesWhileOthersWaitGoesBehindThem() {
        call(1, 1);
        isThere = true;
        call(2, 1);
        assertThat(over).isEmpty();
        roomComes();
        assertThat(over).containsExactly(1, 2);
    }

    @Test
    void aCallThatIsCancelledHoldsUpNobody() {
        Disposable first = call(1, 2 * LARGE);
        call(2, 1);
        first.dispose();
        time.advanceTime();
        roomComes();
        assertThat(over).containsExactly(2);
    }

    @Test
    void whenTheNodeStopsEveryCallIsOverAndSoIsEachThatComesLater() {
        call(1, 1);
        call(2, 1);
        room.close();
        call(3, 1);
        assertThat(over).containsExactly(1, 2, 3);
    }
}
