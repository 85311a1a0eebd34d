package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.session.SessionEvents.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** Sessions at their own limit, and at the budget of all stores. */
@NullMarked
class SessionLimitTest {

    private static final int BUDGET = 1 << 20;
    private static final int LIMIT = 100_000;

    private final SimulatedSessions sessions =
            new SimulatedSessions(SimulatedCluster.builder().members(3).seed(1).stateBudget(BUDGET), true, LIMIT);
    private final ReplicatedMap<String, String> other = sessions.cluster.node(0).map("other", Codecs.utf8());

    @Test
    void aCrawlerEvictsTheOldestAnonymousSessionsAndFillsNoOtherBudget() {
        String login = sessions.login(0, "ann");

        List<String> visits = IntStream.range(0, 300)
                .mapToObj(i -> sessions.create(i % 3, session -> session.setAttribute("request", new byte[8_000])))
                .toList();

        sessions.await(other.awaitConverged(Duration.ofSeconds(1))); // the last eviction is in flight
        assertThat(sessions.store(1).bytes()).isBetween(LIMIT - 10_000L, (long) LIMIT);
        assertThat(sessions.cluster.node(2).storeStats()).singleElement().satisfies(stats -> assertThat(stats.bytes())
                .isLessThan(LIMIT + 10_000));
        assertThat(sessions.store(1).events().count(Event.EVICTED)).isPositive();
        assertThat(List.of(login, visits.get(280), visits.get(295)))
                .map(id -> sessions.user(2, id))
                .containsExactly("ann", "absent", "anonymous");
        assertThat(sessions.events(2))
                .contains("DELETED " + visits.get(280))
                .doesNotContain("DELETED " + visits.get(295));
        assertThat(sessions.user(0, sessions.login(1, "bob"))).isEqualTo("bob");
        sessions.await(other.put("key", "x".repeat(200_000)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whenLoginsFillTheLimitNewOnesAreRefusedAndALogoutStillWorks(boolean isWebFlux) {
        List<String> ids = new ArrayList<>();
        assertThatExceptionOfType(SessionUnavailableException.class)
                .isThrownBy(() -> IntStream.range(0, 1_000).forEach(i -> ids.add(sessions.login(0, "user" + i))))
                .withMessageContaining("grapevine.sessions.max-size");
        assertThat(ids)
                .hasSizeGreaterThan(40)
                .map(id -> sessions.user(1, id))
                .allMatch(user -> user.startsWith("user"));
        assertThat(sessions.store(0).events().count(Event.FULL)).isOne();
        assertThat(sessions.store(0).healthDetails()).containsEntry("sessions", "full");
        sessions.cluster.advance(Duration.ofMinutes(1));
        assertThat(sessions.store(0).healthDetails()).isEmpty();

        sessions.request(1, ids.get(0), session -> session.setAttribute("csrf", new byte[3_000]));
        sessions.logout(1, ids.get(0), isWebFlux);

        assertThat(sessions.users(ids.get(0), 0, 1, 2)).containsOnly("absent");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLogoutWorksWhenOtherStoresFillTheStateBudget(boolean isWebFlux) {
        String id = sessions.login(0, "ann");
        // Each member's writes fit, but not all together.
        sessions.await(Flux.range(0, 6)
                .flatMap(i ->
                        sessions.cluster.node(i % 3).map("other", Codecs.utf8()).put("key" + i, "x".repeat(200_000)))
                .then(other.awaitConverged(Duration.ofSeconds(10))));
        assertThatExceptionOfType(SessionUnavailableException.class).isThrownBy(() -> sessions.login(0, "bob"));

        sessions.logout(0, id, isWebFlux);

        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
    }
}
