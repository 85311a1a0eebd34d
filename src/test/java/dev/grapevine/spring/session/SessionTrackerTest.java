package dev.grapevine.spring.session;

import static dev.grapevine.spring.session.SimulatedSessions.loginAs;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.spring.session.SessionTracker.Transition;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.session.Session;
import reactor.core.publisher.Mono;

/** The events that each member of a simulated cluster derives. */
@NullMarked
class SessionTrackerTest {

    private final SimulatedSessions sessions = SimulatedSessions.start(3, 1);

    private void assertEventsOnEveryMember(String... events) {
        sessions.cluster.advance(Duration.ofMillis(50));
        for (int member = 0; member < 3; member++) {
            assertThat(sessions.events(member)).as("member %d", member).containsExactly(events);
        }
    }

    private String createBrief(int member) {
        return sessions.create(member, session -> session.setMaxInactiveInterval(Duration.ofSeconds(10)));
    }

    @Test
    void concurrentDeletionsEndASessionOnceWithItsLastIdAndAttributes() {
        String first = sessions.create(0, session -> session.setAttribute("cart", "apple"));
        String id = sessions.request(1, first, loginAs("ann"));
        sessions.request(2, id, session -> session.setAttribute("cart", "pear"));

        sessions.await(Mono.when(sessions.store(0).delete(id), sessions.store(1).delete(id)));

        assertEventsOnEveryMember("CREATED " + first, "DELETED " + id);
        Transition deleted = sessions.transitions(0).get(1);
        assertThat(sessions.store(0).toSession(deleted.session(), 0).<String>getAttribute("cart"))
                .isEqualTo("pear");
    }

    @Test
    void aSessionExpiresOnceSoonAfterItsTimeout() {
        String id = createBrief(0);
        sessions.cluster.advance(Duration.ofSeconds(9));
        sessions.request(1, id, session -> {});
        sessions.cluster.advance(Duration.ofSeconds(10));
        assertEventsOnEveryMember("CREATED " + id);

        sessions.cluster.advance(Duration.ofSeconds(2));
        assertEventsOnEveryMember("CREATED " + id, "EXPIRED " + id);

        sessions.await(sessions.store(2).delete(id));
        sessions.cluster.advance(Duration.ofMinutes(3));
        assertEventsOnEveryMember("CREATED " + id, "EXPIRED " + id);
    }

    @Test
    void aJoiningMemberReportsOnlyWhatHappensAfterItsStart() {
        sessions.logout(0, sessions.login(0, "bob"), false);
        createBrief(0);
        sessions.cluster.advance(Duration.ofSeconds(15));
        String older = sessions.login(0, "ann");
        sessions.stop(2);
        sessions.cluster.replace(2);
        sessions.awaitReady(2);

        String newer = createBrief(1);
        sessions.logout(0, older, false);
        sessions.cluster.advance(Duration.ofSeconds(90));

        assertThat(sessions.events(2)).containsExactly("CREATED " + newer, "DELETED " + older, "EXPIRED " + newer);
    }

    @Test
    void theSecondCookieOfADoublySubmittedLoginIsCreatedAndEndsLikeASessionOfItsOwn() {
        String anonymous = sessions.create(0, session -> {});
        Session slow = sessions.load(1, anonymous);
        String first = sessions.request(0, anonymous, loginAs("ann"));
        String second = sessions.save(1, slow, loginAs("ann"));

        sessions.logout(2, first, false);

        List<String> ids = List.of(first, second).stream().sorted().toList();
        assertEventsOnEveryMember(
                "CREATED " + anonymous, "CREATED " + second, "DELETED " + ids.get(0), "DELETED " + ids.get(1));
    }

    @Test
    void aSessionThatASlowRequestRevivesIsCreatedAgain() {
        String id = createBrief(0);
        sessions.cluster.advance(Duration.ofSeconds(9));
        Session slow = sessions.load(1, id);
        sessions.cluster.advance(Duration.ofSeconds(4));

        sessions.save(1, slow, session -> {});
        sessions.logout(0, id, false);

        assertEventsOnEveryMember("CREATED " + id, "EXPIRED " + id, "CREATED " + id, "DELETED " + id);
    }
}
