package dev.grapevine.runtime.support;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class TurnSchedulerTest {
    private final VirtualTimeScheduler loop = VirtualTimeScheduler.create();
    private final List<Long> times = new ArrayList<>();
    private final TurnScheduler turns =
            new TurnScheduler(loop, () -> loop.now(NANOSECONDS), () -> times.add(loop.now(NANOSECONDS)));

    @Test
    void eventsOfOneTaskShareATurn() {
        loop.schedule(() -> {
            turns.wake();
            turns.wake();
        });

        assertThat(times).containsExactly(0L);
    }

    @Test
    void onlyTheEarliestTimerFiresAndNoneAfterTheStop() {
        List.of(30L, 10L, 20L, Long.MAX_VALUE).forEach(delay -> turns.wakeAfter(0, delay));
        loop.advanceTimeBy(Duration.ofNanos(100));
        turns.wakeAfter(100, 10);
        turns.stopTimer();
        turns.wakeAfter(100, 5);
        loop.advanceTimeBy(Duration.ofNanos(100));

        assertThat(times).containsExactly(10L);
    }
}
