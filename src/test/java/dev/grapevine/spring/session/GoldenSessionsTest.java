package dev.grapevine.spring.session;

import static dev.grapevine.storage.log.GoldenDirectory.RELEASE_0_6;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.GoldenDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;

/** Opens {@link GoldenDirectory#RELEASE_0_6}. */
@NullMarked
class GoldenSessionsTest {

    private static final String ANN_BEFORE_LOGIN = "zfs2WwkgFTCW309726kzAIqPSeD1ux16h2U4";
    private static final String ANN = "zfs2WwkgFTCW-UAz-vFCActmPkFLccImdADo";
    private static final String ANN_FOR_8_HOURS = "HHrOuEdaMW4e_m4SzJ8YSmpsow82g3rtbsqv";
    private static final String GUEST = "VtxgPNUvU72WnBH89MsD-hxdu37Y3Ruh9dLC";
    private static final String DELETED = "rk_bnQKa7lHHohrPghTB6kEvpBKjXd0u3fzo";
    private static final String LOGGED_OUT = "2k1f0XtWZHvrHdAUrReY2U7VlUha2Qu_R2EL";

    private final SimulatedSessions sessions = new SimulatedSessions(
            SimulatedCluster.builder()
                    .members(1)
                    .seed(2)
                    .clockSkew(Duration.ZERO)
                    .storage(SyncPolicy.ALWAYS),
            true,
            1 << 26);

    @Test
    void loginsKeepTheirAttributesAndEndedIdsStayEnded() throws IOException {
        RELEASE_0_6.open(sessions.cluster, Duration.ofMinutes(29));

        assertThat(users(ANN, ANN_FOR_8_HOURS, GUEST)).containsExactly("ann", "ann", "anonymous");
        assertThat(users(ANN_BEFORE_LOGIN, DELETED, LOGGED_OUT)).containsOnly("absent");
        Session ann = sessions.load(0, ANN);
        assertThat(ann.getAttributeNames()).containsOnly("cart", "visits", SimulatedSessions.CONTEXT);
        assertThat(ann.<List<String>>getAttribute("cart")).containsExactly("apple", "größe");
        assertThat(ann.<Integer>getAttribute("visits")).isEqualTo(3);
        assertThat(sessions.await(sessions.store(0).findByIndex(PRINCIPAL_NAME_INDEX_NAME, "ann")))
                .containsOnlyKeys(ANN, ANN_FOR_8_HOURS);
    }

    @Test
    void sessionsExpireAfterTheirStoredTimeouts() throws IOException {
        RELEASE_0_6.open(sessions.cluster, Duration.ofMinutes(32));

        assertThat(users(ANN, GUEST, ANN_FOR_8_HOURS)).containsExactly("absent", "absent", "ann");
    }

    private List<String> users(String... ids) {
        return Stream.of(ids).map(id -> sessions.user(0, id)).toList();
    }
}
