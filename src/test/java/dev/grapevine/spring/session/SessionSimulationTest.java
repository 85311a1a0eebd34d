package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;

/** Races and costs that the swarm's {@code SessionWorkload} does not check. Odd seeds log out as WebFlux does. */
@NullMarked
@Tag("ci")
class SessionSimulationTest {

    private static void seeds(LongConsumer run) {
        Seeds.run("SessionSimulationTest", 20, run);
    }

    private static SimulatedSessions expectingThree(long seed) {
        return new SimulatedSessions(
                SimulatedCluster.builder()
                        .members(3)
                        .seed(seed)
                        .expectedMembers(3)
                        .storage(SyncPolicy.EVERY_SECOND),
                true,
                1 << 26);
    }

    @Test
    void aMemberThatWakesFromAPauseExpiresOnlyTheSessionsThatWereIdleElsewhere() {
        seeds(seed -> {
            SimulatedSessions sessions = seed % 2 == 0 ? SimulatedSessions.start(3, seed) : expectingThree(seed);
            String busy = sessions.create(0, it -> it.setMaxInactiveInterval(Duration.ofSeconds(4)));
            String idle = sessions.create(0, it -> it.setMaxInactiveInterval(Duration.ofSeconds(4)));
            sessions.cluster.advance(Duration.ofMillis(100));
            // The member's timer fires before the frames for it arrive.
            Partition delay = sessions.cluster.partition(Set.of(0, 1), Set.of(2));
            sessions.cluster.stall(2, Duration.ofSeconds(6));
            sessions.cluster.scheduler(0).schedule(delay::heal, 6_020, TimeUnit.MILLISECONDS);

            for (int request = 0; request < 20; request++) {
                sessions.request(request % 2, busy, session -> {});
                sessions.cluster.advance(Duration.ofSeconds(1));
            }

            for (int member = 0; member < 3; member++) {
                assertThat(sessions.events(member))
                        .containsExactly("CREATED " + busy, "CREATED " + idle, "EXPIRED " + idle);
            }
        });
    }

    @Test
    void aMemberThatMissedALoginDoesNotEndItByDeletingTheFormerId() {
        seeds(seed -> {
            SimulatedSessions sessions = SimulatedSessions.start(3, seed);
            String old = sessions.login(0, "ann");
            Partition delay = sessions.cluster.partition(Set.of(0, 1), Set.of(2));
            String next = sessions.request(0, old, SimulatedSessions.loginAs("bob"));
            sessions.cluster.scheduler(2).schedule(delay::heal, 20, TimeUnit.MILLISECONDS);

            sessions.await(sessions.store(2).delete(old));

            assertThat(sessions.users(next, 0, 1, 2)).containsOnly("bob");
        });
    }

    @Test
    void aRepeatedLogoutHoldsEverywhereWhileTheFirstIsInFlight() {
        seeds(seed -> {
            SimulatedSessions sessions = SimulatedSessions.start(3, seed);
            String id = sessions.login(0, "ann");
            sessions.load(0, id);
            sessions.load(2, id);
            sessions.cluster.partition(Set.of(0), Set.of(2));
            sessions.store(0).delete(id).subscribe();
            sessions.cluster.advance(Duration.ofMillis(5));

            sessions.logout(1, id, false);

            assertThat(sessions.user(2, id)).isEqualTo("absent");
        });
    }

    @Test
    void aLogoutDoesNotWaitForAMemberThatIsKnownToBePaused() {
        seeds(seed -> {
            SimulatedSessions sessions = expectingThree(seed);
            String id = sessions.login(0, "ann");
            sessions.cluster.stall(2, Duration.ofSeconds(20));
            sessions.request(0, id, session -> session.setAttribute("cart", "apple"));
            sessions.load(0, id);
            Duration start = sessions.cluster.time();

            sessions.logout(0, id, seed % 2 == 1);

            assertThat(sessions.cluster.time().minus(start)).isLessThan(Duration.ofMillis(200));
            assertThat(sessions.users(id, 0, 1)).containsOnly("absent");
        });
    }

    @Test
    void besideAPausedMemberNoRequestFailsOrTakesOverHalfASecond() {
        seeds(seed -> {
            SimulatedSessions sessions = expectingThree(seed);
            String id = sessions.login(0, "ann");
            sessions.cluster.stall(2, Duration.ofSeconds(20));

            for (int request = 0; request < 60; request++) {
                Duration start = sessions.cluster.time();
                int value = request;
                sessions.request(request % 2, id, session -> {
                    assertThat(session.getAttributeOrDefault("count", -1)).isEqualTo(value - 1);
                    session.setAttribute("count", value);
                });
                assertThat(sessions.cluster.time().minus(start)).isLessThan(Duration.ofMillis(500));
                sessions.cluster.advance(Duration.ofMillis(150));
            }
        });
    }

    @Test
    void theSmallerSideOfThreeNeitherReadsNorSavesAndSaysWhy() {
        seeds(seed -> {
            SimulatedSessions sessions = SimulatedSessions.start(3, seed);
            String id = sessions.login(0, "ann");
            int alone = (int) Math.floorMod(seed, 3L);
            int other = (alone + 1) % 3;
            Session loaded = sessions.load(alone, id);
            sessions.cluster.partition(Set.of(alone), Set.of(other, (alone + 2) % 3));

            assertThatThrownBy(() -> sessions.save(alone, loaded, it -> it.setAttribute("cart", "apple")))
                    .isInstanceOf(SessionUnavailableException.class);
            sessions.cluster.advance(Duration.ofSeconds(40));
            assertThat(sessions.users(id, alone, other)).containsExactly("503", "ann");
            assertThatThrownBy(() -> sessions.logout(alone, id, false)).isInstanceOf(SessionUnavailableException.class);
            assertThat(sessions.store(alone).healthDetails()).containsEntry("sessions", "no-majority");
            assertThat(sessions.store(other).healthDetails()).isEmpty();
        });
    }

    @Test
    void eitherOfTwoServesSessionsWhileTheOtherIsSilent() {
        seeds(seed -> {
            SimulatedSessions sessions = SimulatedSessions.start(2, seed);
            String id = sessions.login(0, "ann");
            sessions.cluster.partition(Set.of(0), Set.of(1));
            sessions.cluster.advance(Duration.ofSeconds(40));

            for (int member = 0; member < 2; member++) {
                sessions.request(member, id, session -> session.setAttribute("cart", "apple"));
                assertThat(sessions.store(member).healthDetails()).isEmpty();
            }
        });
    }

    @Test
    void theSurvivorOfTwoKilledMembersServesSessions() {
        seeds(seed -> {
            SimulatedSessions sessions = SimulatedSessions.start(3, seed);
            String id = sessions.login(0, "ann");
            sessions.cluster.advance(Duration.ofSeconds(5));
            sessions.cluster.crash(0);
            sessions.cluster.crash(1);
            sessions.cluster.advance(Duration.ofSeconds(40));

            sessions.request(2, id, session -> session.setAttribute("cart", "apple"));
            assertThat(sessions.store(2).healthDetails()).isEmpty();
        });
    }

    @Test
    void withoutTheMajorityRuleALogoutWinsAfterAPartitionAndOutlastsTheOtherSidesWrites() {
        seeds(seed -> {
            SimulatedSessions sessions = SimulatedSessions.withoutMajority(3, seed);
            String id = sessions.request(
                    0, sessions.login(0, "ann"), it -> it.setMaxInactiveInterval(Duration.ofMinutes(1)));
            sessions.cluster.partition(Set.of(0, 1), Set.of(2));
            sessions.logout(0, id, seed % 2 == 1);
            sessions.cluster.advance(Duration.ofSeconds(40));
            String changed = sessions.request(2, id, session -> {
                session.setMaxInactiveInterval(Duration.ofHours(1));
                session.changeSessionId();
            });
            assertThat(sessions.user(2, changed)).isEqualTo("ann");

            sessions.cluster.heal();
            sessions.cluster.awaitMembership(Duration.ofMinutes(1));
            assertThat(sessions.users(changed, 0, 1, 2)).containsOnly("absent");
            sessions.cluster.advance(Duration.ofMinutes(2));
            assertThat(sessions.users(changed, 0, 1, 2)).containsOnly("absent");
        });
    }
}
