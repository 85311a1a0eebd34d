package dev.grapevine.protocol.step;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import org.junit.jupiter.api.Test;

class DeparturesTest {

    private static final long MINUTE = 60_000;

    @Test
    void aDeployCountsOnceHoweverManyWorkersOfTheJobItEnds() {
        Departures departures = Departures.NONE;
        for (int worker = 0; worker < 10; worker++) {
            departures = departures.after(startedAt(3 + worker), (60 + worker) * MINUTE);
        }

        assertThat(departures).isEqualTo(new Departures(1, 60 * MINUTE));
    }

    @Test
    void theFourthGenerationOfWorkersCountsAsACrash() {
        Departures third = new Departures(3, 60 * MINUTE);

        assertThat(third.isExcessive()).isFalse();
        assertThat(third.after(startedAt(61), 62 * MINUTE).isExcessive()).isTrue();
    }

    @Test
    void deploysThatAreFarApartDoNotAddUp() {
        assertThat(new Departures(3, 60 * MINUTE).after(startedAt(61), 76 * MINUTE))
                .isEqualTo(new Departures(1, 76 * MINUTE));
    }

    private static Origin startedAt(long minute) {
        return new Origin(new MemberId(1, minute), minute * MINUTE);
    }
}
