package dev.grapevine.protocol.step;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeparturesTest {

    private static final long MINUTE = 60_000;

    @Test
    void aDeployCountsOnceHoweverManyWorkersOfTheJobItEnds() {
        Departures departures = Departures.NONE;
        for (int worker = 0; worker < 10; worker++) {
            departures = departures.after(startedAt(3 + worker), (60 + worker) * MINUTE, () -> 0);
        }

        assertThat(departures).isEqualTo(new Departures(1, 60 * MINUTE));
    }

    @Test
    void fromTheFourthGenerationOfWorkersTheBackoffDoublesUpToAnHourForAboutADay() {
        List<Long> seconds = new ArrayList<>();
        Departures departures = Departures.NONE;
        while (!departures.isExhausted()) {
            long now = departures.resumeAt() + 2 * MINUTE;
            departures = departures.after(startedAt(now / MINUTE), now, () -> 0);
            seconds.add((departures.resumeAt() - now) / 1_000);
        }

        assertThat(seconds).startsWith(0L, 0L, 0L, 30L, 60L, 120L, 240L, 480L, 960L, 1_920L);
        assertThat(seconds.stream().skip(10)).hasSize(22).containsOnly(3_600L);
    }

    @Test
    void aJobThatBacksOffDoesSoAfterEveryWorker() {
        assertThat(new Departures(4, 60 * MINUTE).after(startedAt(1), 61 * MINUTE, () -> 0))
                .isEqualTo(new Departures(5, 62 * MINUTE));
    }

    @Test
    void deploysThatAreFarApartDoNotAddUp() {
        assertThat(new Departures(3, 60 * MINUTE).after(startedAt(61), 76 * MINUTE, () -> 0))
                .isEqualTo(new Departures(1, 76 * MINUTE));
    }

    private static Origin startedAt(long minute) {
        return new Origin(new MemberId(1, minute), minute * MINUTE);
    }
}
