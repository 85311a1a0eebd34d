package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.rumor.RumorSettings;
import dev.grapevine.protocol.rumor.Strategy;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
class WriteTreeSimulationTest {

    private static final int MEMBERS = 30;

    /** The members below this index may fail. */
    private static final int FIRST_WRITER = 4;

    private static final Duration BUSY = Duration.ofMillis(10);

    private final WriteSpread spread =
            new WriteSpread(MEMBERS, FIRST_WRITER, RumorSettings.defaults().strategy(), 1);

    private static int eachWriter(int write) {
        return FIRST_WRITER + write % (MEMBERS - FIRST_WRITER);
    }

    @Test
    void aWriteReachesAllMembersInMillisecondsAndOnce() {
        WriteSpread.Result result = spread.write(200, BUSY, 1_000, write -> FIRST_WRITER);

        assertThat(result.longest()).isLessThan(20);
        assertThat(result.bytes()).isLessThan(1_300);
    }

    @Test
    void writesBypassKilledAndPausedMembers() {
        spread.write(MEMBERS, BUSY, 100, WriteTreeSimulationTest::eachWriter);
        spread.cluster.crash(0);
        spread.cluster.crash(1);
        assertThat(spread.write(MEMBERS, BUSY, 100, WriteTreeSimulationTest::eachWriter)
                        .longest())
                .isLessThan(20);

        spread.cluster.stall(2, Duration.ofSeconds(3));
        spread.cluster.stall(3, Duration.ofSeconds(3));
        assertThat(spread.write(MEMBERS, BUSY, 100, WriteTreeSimulationTest::eachWriter)
                        .longest())
                .isLessThan(800);
    }

    @Test
    @Tag("full")
    void theFirstWriteOfEachMemberCostsLessThanARumor() {
        WriteSpread rumors = new WriteSpread(MEMBERS, FIRST_WRITER, Strategy.RUMOR_MONGERING, 1);
        Duration interval = Duration.ofSeconds(1);

        WriteSpread.Result asRumors = rumors.write(MEMBERS, interval, 100, write -> write);
        WriteSpread.Result onTrees = spread.write(MEMBERS, interval, 100, write -> write);

        assertThat(onTrees.bytes()).isLessThan(asRumors.bytes());
        assertThat(onTrees.longest()).isLessThan(20);
        assertThat(asRumors.median()).isBetween(100L, 800L);
    }
}
