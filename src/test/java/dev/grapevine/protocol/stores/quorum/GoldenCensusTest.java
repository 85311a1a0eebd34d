package dev.grapevine.protocol.stores.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.stores.StoreReader;
import dev.grapevine.storage.log.GoldenDirectory;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class GoldenCensusTest {

    @Test
    void theStoredCensusHasTheVotersWithTheirDirectoriesAndAbsences() throws IOException {
        assertThat(GoldenDirectory.RELEASE_0_4.writes(StoreReader.CENSUS))
                .map(GoldenCensusTest::describe)
                .containsExactlyInAnyOrder(
                        "entry b617e375 RUNNING voter=true directory=6721ea09966e907f/f626878ae42a70fb since=0",
                        "entry b7f4fc85 RUNNING voter=true directory=8d7f1eb9735a0407/a586b023a3becb6d since=0",
                        "entry 014f4a8a RUNNING voter=true directory=967524e8677ae939/d8c736b274669337 since=0",
                        "entry b473201f RUNNING voter=true directory=6b6ba7d70e1fee85/6ce7f790758fc8af since=0",
                        "note b473201f LOST voter=true directory=6b6ba7d70e1fee85/6ce7f790758fc8af since=1577837390017");
    }

    @Test
    void votersKeepTheRetirementThatTheyAcknowledged() throws IOException {
        assertThat(GoldenDirectory.RELEASE_0_5.writes(StoreReader.CENSUS))
                .map(write -> CensusEntry.decode(write.key(), write.value()).retirement())
                .containsExactlyInAnyOrder(0x56d242e63a5589c1L, 0x56d242e63a5589c1L, 0L, 0L, 0L);
    }

    private static String describe(Operation write) {
        CensusEntry entry = CensusEntry.decode(write.key(), write.value());
        return "%s %.8s %s voter=%s directory=%x/%x since=%d"
                .formatted(
                        CensusEntry.isNote(write.key()) ? "note" : "entry",
                        entry.member().id(),
                        entry.status(),
                        entry.counts(),
                        entry.storage().directory(),
                        entry.storage().history(),
                        entry.absentSince());
    }
}
