package dev.grapevine.protocol.topics.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.topics.Fixture;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetainedWindowTest {

    private static final Bytes MESSAGE = Bytes.wrap(new byte[100]);

    private long received;
    private final RetainedRuns runs = new RetainedRuns();
    private final RetainedWindow window = new RetainedWindow(8 * Limits.cost(MESSAGE), run -> run.last() > received);

    @Test
    void theReserveIsBoundedAndIsReleasedOnReceipt() {
        for (int i = 0; i < 10; i++) {
            addTwo();
        }
        assertThat(runs.last() - runs.first() + 1).isEqualTo(12);

        received = runs.last();
        addTwo();

        assertThat(runs.last() - runs.first() + 1).isEqualTo(8);
    }

    @Test
    void aQuietStreamOutlastsABusyOneUpToAnEighthOfTheLimit() {
        RetainedWindow shared = new RetainedWindow(256 * Limits.cost(MESSAGE), run -> false);
        RetainedRuns busy = new RetainedRuns();
        for (int i = 0; i < 40; i++) {
            add(shared, runs, 1);
            add(shared, busy, 300);
        }
        assertThat(runs.last() - runs.first() + 1).isEqualTo(32);
        assertThat(busy.last() - busy.first() + 1).isEqualTo(256);

        add(shared, runs, 300);

        assertThat(runs.last() - runs.first() + 1).isEqualTo(256);
        assertThat(busy.last() - busy.first() + 1).isEqualTo(2);
    }

    private static void add(RetainedWindow window, RetainedRuns runs, int count) {
        for (int i = 0; i < count; i++) {
            window.add(runs, new Publications(Fixture.SELF, "t", runs.last() + 1, List.of(MESSAGE)), 0);
        }
    }

    private void addTwo() {
        window.add(runs, new Publications(Fixture.SELF, "t", runs.last() + 1, List.of(MESSAGE, MESSAGE)), 0);
    }
}
