package dev.grapevine.spring.session;

import static dev.grapevine.spring.session.SimulatedSessions.CONTEXT;
import static dev.grapevine.spring.session.SimulatedSessions.loginAs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.LogLines;
import dev.grapevine.spring.session.SessionEvents.Event;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.naming.CompositeName;
import org.assertj.core.util.Throwables;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import reactor.core.publisher.Mono;

/** Requests on a healthy cluster of three. */
@NullMarked
class SessionStoreTest {

    private static final String INDEX = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

    private final SimulatedSessions sessions = SimulatedSessions.start(3, 1);

    /** Stands for a class that differs between two versions of an application. */
    static final class Versioned implements Serializable {
        private static final long serialVersionUID = 1;
        static final ThreadLocal<Boolean> IS_OLD = ThreadLocal.withInitial(() -> false);

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            if (IS_OLD.get()) {
                throw new InvalidClassException("local class incompatible");
            }
            in.defaultReadObject();
        }
    }

    /** Quotes its content when it is deserialized, once that is switched on. */
    record Card(String number) implements Serializable {
        static final ThreadLocal<Boolean> IS_CHECKED = ThreadLocal.withInitial(() -> false);

        Card {
            if (IS_CHECKED.get()) {
                throw new IllegalArgumentException("Invalid number " + number);
            }
        }
    }

    /** Holds a class that is not allowed. */
    static final class BackendException extends RuntimeException {
        private static final long serialVersionUID = 1;
        final CompositeName source;

        BackendException(CompositeName source) {
            this.source = source;
        }
    }

    private Map<String, Object> attributes(int member, String id) {
        Session session = sessions.load(member, id);
        Map<String, Object> all = new HashMap<>();
        session.getAttributeNames().forEach(name -> all.put(name, session.getAttribute(name)));
        all.remove(CONTEXT);
        return all;
    }

    private Set<String> idsOf(int member, String user) {
        return sessions.await(sessions.store(member).findByIndex(INDEX, user)).keySet();
    }

    @Test
    void aLoginReplacesTheIdAndKeepsTheAttributes() {
        String anonymous = sessions.create(0, session -> session.setAttribute("cart", "apple"));

        String id = sessions.request(1, anonymous, loginAs("ann"));

        assertThat(sessions.users(id, 2, 0, 1)).containsOnly("ann");
        assertThat(attributes(2, id)).isEqualTo(Map.of("cart", "apple"));
        assertThat(sessions.users(anonymous, 0, 1, 2)).containsOnly("absent");
    }

    @Test
    void aReadWithinTheLeaseNeedsNoOtherMemberAndWritesNothing() {
        String id = sessions.login(0, "ann");
        sessions.load(1, id);
        Duration before = sessions.cluster.time();

        sessions.request(1, id, session -> session.setAttribute(CONTEXT, session.getAttribute(CONTEXT)));

        assertThat(sessions.cluster.time()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void concurrentRequestsKeepEachOthersAttributes(int other) {
        String id =
                sessions.create(0, session -> List.of("a", "b", "c").forEach(name -> session.setAttribute(name, 0)));
        Session one = sessions.load(0, id);
        Session two = sessions.load(other, id);
        one.setAttribute("a", 1);
        one.setAttribute("b", one.getAttribute("b")); // as Spring does with session-scoped beans
        two.setAttribute("b", 2);
        two.removeAttribute("c");

        sessions.await(
                Mono.when(sessions.store(other).save(two), sessions.store(0).save(one)));

        assertThat(attributes(2, id)).isEqualTo(Map.of("a", 1, "b", 2));
    }

    @Test
    void aLaterWriteWinsAlthoughItsClockIsBehind() {
        sessions.cluster.faults().clock(0, Duration.ofSeconds(30));
        String id = sessions.create(0, session -> session.setAttribute("a", 1));

        sessions.request(1, id, session -> session.setAttribute("a", 2));

        assertThat(attributes(0, id)).isEqualTo(Map.of("a", 2));
    }

    @Test
    void aChangeInPlaceIsSaved() {
        String id = sessions.create(0, session -> session.setAttribute("cart", new ArrayList<>(List.of("apple"))));

        sessions.request(1, id, session -> session.<List<String>>getRequiredAttribute("cart")
                .add("pear"));

        assertThat(attributes(2, id)).isEqualTo(Map.of("cart", List.of("apple", "pear")));
    }

    @Test
    void anAttributeThatCannotBeReadOrStoredIsNotQuoted() {
        Card card = new Card("4111-1111");
        String id = sessions.request(0, sessions.login(0, "ann"), session -> session.setAttribute("card", card));
        Card.IS_CHECKED.set(true);
        try {
            assertThat(LogLines.all(() -> attributes(1, id)))
                    .contains("'card'", "IllegalArgumentException", "Card.<init>")
                    .doesNotContain(card.number());
            assertThatThrownBy(() -> sessions.request(1, id, session -> session.setAttribute("copy", card)))
                    .hasMessageContaining("'copy'")
                    .satisfies(
                            error -> assertThat(Throwables.getStackTrace(error)).doesNotContain(card.number()));
        } finally {
            Card.IS_CHECKED.remove();
        }
    }

    @Test
    void anAttributeThatOneVersionCannotDecodeSurvivesItsWritesAndIdChanges() {
        String id =
                sessions.request(0, sessions.login(0, "ann"), session -> session.setAttribute("new", new Versioned()));
        List<String> changed = new ArrayList<>();
        List<String> log;
        Versioned.IS_OLD.set(true);
        try {
            log = LogLines.of(
                    SessionEvents.class.getName(),
                    () -> changed.add(sessions.request(1, id, session -> {
                        assertThat(session.<Object>getAttribute("new")).isNull();
                        session.setAttribute("old", 1);
                        session.changeSessionId();
                    })));
        } finally {
            Versioned.IS_OLD.remove();
        }

        assertThat(attributes(2, changed.get(0)).get("new")).isInstanceOf(Versioned.class);
        assertThat(sessions.user(2, changed.get(0))).isEqualTo("ann");
        assertThat(sessions.store(1).events().count(Event.UNDECODABLE)).isOne();
        assertThat(log)
                .singleElement()
                .asString()
                .contains("'new'", "incompatible")
                .doesNotContain(id);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlowRequestDoesNotUndoALogoutEvenIfItChangesTheId(boolean isWebFlux) {
        String id = sessions.login(0, "ann");
        Session writing = sessions.load(1, id);
        Session refreshing = sessions.load(2, id);
        sessions.logout(0, id, isWebFlux);

        assertThat(sessions.save(1, writing, session -> session.setAttribute("a", 1)))
                .isEqualTo(id);
        assertThat(sessions.save(2, refreshing, loginAs("ann")))
                .as("the cookie is left alone")
                .isEqualTo(id);

        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
        assertThat(idsOf(1, "ann")).isEmpty();
    }

    @Test
    void aLogoutWithoutAnIdChangeHoldsAgainstASlowRequest() {
        String id = sessions.login(0, "ann");
        Session slow = sessions.load(1, id);
        sessions.request(0, id, session -> session.removeAttribute(CONTEXT));

        sessions.save(1, slow, loginAs("ann"));

        assertThat(sessions.users(slow.getId(), 0, 1, 2)).containsOnly("anonymous");
    }

    @Test
    void aSlowIdChangeDoesNotRestoreALoginThatTheApplicationKeepsInItsOwnAttribute() {
        String id = sessions.create(0, session -> session.setAttribute("user", "ann"));
        Session slow = sessions.load(1, id);
        sessions.request(0, id, session -> {
            session.removeAttribute("user");
            session.changeSessionId();
        });

        assertThat(attributes(2, sessions.save(1, slow, Session::changeSessionId)))
                .isEmpty();
    }

    @Test
    void aDeletionAfterAnUnsavedIdChangeEndsTheOldId() {
        String id = sessions.login(0, "ann");

        sessions.await(sessions.store(1).delete(sessions.load(1, id).changeSessionId()));

        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletingAReplacedIdDoesNotEndTheNextLogin(boolean logsOutFirst) {
        String old = sessions.login(0, "ann");
        String current = !logsOutFirst
                ? old
                : sessions.request(0, old, session -> {
                    session.removeAttribute(CONTEXT);
                    session.changeSessionId();
                });
        String next = sessions.request(1, current, loginAs(logsOutFirst ? "bob" : "ann"));

        sessions.await(sessions.store(2).delete(old));

        assertThat(sessions.users(next, 0, 1, 2)).containsOnly(logsOutFirst ? "bob" : "ann");
    }

    @Test
    void aTimeoutOfZeroEndsASessionWhenItIsSaved() {
        String id = sessions.login(0, "ann");
        Session session = sessions.load(1, id);
        session.setMaxInactiveInterval(Duration.ZERO);
        assertThat(session.isExpired())
                .as("WebFlux saves only an unexpired session")
                .isFalse();

        sessions.save(1, session, it -> {});

        assertThat(session.isExpired()).isTrue();
        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
        assertThat(sessions.user(2, sessions.create(0, it -> it.setMaxInactiveInterval(Duration.ZERO))))
                .isEqualTo("absent");
    }

    @Test
    void aConfiguredTimeoutOfZeroMeansNoneEvenIfItIsCopiedToAnotherSession() {
        String id = sessions.save(0, sessions.store(0).create(Duration.ZERO), session -> {});
        Duration timeout = sessions.load(1, id).getMaxInactiveInterval();
        String copy = sessions.create(1, session -> session.setMaxInactiveInterval(timeout)); // as migrateSession does

        sessions.cluster.advance(Duration.ofMinutes(3));

        assertThat(List.of(sessions.user(2, id), sessions.user(2, copy))).containsOnly("anonymous");
    }

    @Test
    void anAccessTimeThatIsSetBackByTheTimeoutEndsTheSession() {
        String id = sessions.login(0, "ann");

        sessions.request(
                1, id, it -> it.setLastAccessedTime(it.getLastAccessedTime().minusSeconds(1_790)));
        assertThat(sessions.user(2, id)).isEqualTo("ann");
        sessions.request(
                1, id, it -> it.setLastAccessedTime(it.getLastAccessedTime().minusSeconds(1_800)));

        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
    }

    @Test
    void aPrincipalsSessionsAreOrderedByTheirLastUse() {
        List<String> ids = List.of(sessions.login(0, "ann"), sessions.login(1, "ann"), sessions.login(2, "ann"));

        for (int used : List.of(0, 2, 2, 1, 0, 0, 2)) {
            sessions.cluster.advance(Duration.ofSeconds(3));
            sessions.request(used, ids.get(used), session -> {});

            assertThat(byLastUse((used + 1) % 3, "ann")).endsWith(ids.get(used));
        }
        assertThat(byLastUse(0, "ann")).containsExactly(ids.get(1), ids.get(0), ids.get(2));
    }

    private List<String> byLastUse(int member, String user) {
        return sessions.await(sessions.store(member).findByIndex(INDEX, user)).values().stream()
                .sorted(Comparator.comparing(Session::getLastAccessedTime))
                .map(Session::getId)
                .toList();
    }

    @Test
    void requestsToAPrincipalsLatestSessionWriteNoAccessTime() {
        sessions.login(0, "ann");
        sessions.cluster.advance(Duration.ofSeconds(1));
        String id = sessions.login(0, "ann");
        Instant stored = sessions.await(sessions.store(1).find(id)).getLastAccessedTime();

        sessions.cluster.advance(Duration.ofSeconds(30));
        sessions.request(1, id, session -> {});

        assertThat(sessions.await(sessions.store(1).find(id)).getLastAccessedTime())
                .isEqualTo(stored);
    }

    @Test
    void aNullPrincipalHasNoSessions() {
        assertThat(sessions.await(sessions.store(0).findByIndex(INDEX, null))).isEmpty();
    }

    @Test
    void bothCookiesOfADoublySubmittedLoginWorkAndOneLogoutEndsBoth() {
        String anonymous = sessions.create(0, session -> session.setAttribute("cart", "apple"));
        Session one = sessions.load(0, anonymous);
        Session two = sessions.load(1, anonymous);
        String first = sessions.save(0, one, loginAs("ann"));
        String second = sessions.save(1, two, loginAs("ann"));

        assertThat(idsOf(2, "ann")).containsExactlyInAnyOrder(first, second);
        assertThat(attributes(2, second)).isEqualTo(Map.of("cart", "apple"));
        sessions.logout(2, second, true);
        assertThat(sessions.users(first, 0, 1, 2)).containsOnly("absent");
    }

    @Test
    void aPlantedIdGainsNothingFromTheVictimsLogin() {
        String planted = sessions.create(0, session -> session.setAttribute("token", "t"));
        Session changingId = sessions.load(1, planted);
        Session writing = sessions.load(1, planted);
        String victim = sessions.request(0, planted, loginAs("ann"));

        sessions.save(1, writing, session -> session.setAttribute("token", "known"));
        String forked = sessions.save(1, changingId, Session::changeSessionId);

        assertThat(sessions.users(forked, 0, 1, 2)).containsOnly("anonymous");
        assertThat(attributes(2, victim)).isEqualTo(Map.of("token", "t"));
    }

    @Test
    void aWriteOfALoggedInUserFollowsAnIdChangeThatOvertookIt() {
        String id = sessions.login(0, "ann");
        Session slow = sessions.load(1, id);
        String changed = sessions.request(0, id, Session::changeSessionId);

        sessions.save(1, slow, session -> session.setAttribute("cart", "apple"));

        assertThat(attributes(2, changed)).containsEntry("cart", "apple");
        assertThat(sessions.user(2, id)).isEqualTo("absent");
    }

    private CompletableFuture<Void> whenEnded(Session session) {
        return sessions.store(1).whenEnded(session::getAttribute).toFuture();
    }

    @Test
    void watchersSeeALogoutAndAnExpiryButNoIdChange() {
        String id = sessions.login(0, "ann");
        String brief = sessions.create(0, session -> session.setMaxInactiveInterval(Duration.ofSeconds(1)));
        CompletableFuture<Void> loggedOut = whenEnded(sessions.load(1, id));
        CompletableFuture<Void> expired = whenEnded(sessions.load(1, brief));
        whenEnded(sessions.load(1, id)).cancel(false);

        String changed = sessions.request(0, id, Session::changeSessionId);
        assertThat(expired).isNotDone();
        sessions.cluster.advance(Duration.ofSeconds(62));
        assertThat(expired).isCompleted();
        assertThat(loggedOut).isNotDone();
        sessions.logout(2, changed, true);

        assertThat(loggedOut).isCompleted();
    }

    @Test
    void theExceptionOfAFailedLoginNeedNotBeReadable() {
        String id = sessions.create(
                0, session -> session.setAttribute("failure", new BackendException(new CompositeName())));

        assertThat(sessions.load(1, id).<Object>getAttribute("failure")).isNull();
    }

    @Test
    void theIndexListsExactlyThePrincipalsSessions() {
        String phone = sessions.login(0, "ann");
        String laptop = sessions.login(1, "ann");
        String own = sessions.create(2, session -> session.setAttribute(INDEX, "ann"));
        sessions.login(2, "anna");
        assertThat(idsOf(2, "ann")).containsExactlyInAnyOrder(phone, laptop, own);

        sessions.logout(0, phone, false);
        String switched = sessions.request(0, laptop, loginAs("bob"));

        assertThat(idsOf(1, "ann")).containsExactly(own);
        assertThat(idsOf(1, "bob")).containsExactly(switched);
        assertThat(sessions.await(sessions.store(0).findByIndex("other", "ann")))
                .isEmpty();
    }

    @Test
    void aSessionLastsItsWholeTimeoutAfterEachRequestAndThenFreesItsHeap() {
        String id = sessions.create(0, session -> session.setMaxInactiveInterval(Duration.ofSeconds(20)));
        for (int seconds : List.of(1, 19, 19)) { // the first access is too recent to be written
            sessions.cluster.advance(Duration.ofSeconds(seconds).plusMillis(900));
            sessions.request(seconds % 3, id, session -> {});
        }

        sessions.cluster.advance(Duration.ofSeconds(22));
        assertThat(sessions.users(id, 0, 1, 2)).containsOnly("absent");
        sessions.cluster.advance(Duration.ofSeconds(61));
        assertThat(sessions.store(2).bytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 3600, Long.MAX_VALUE})
    void aLongerOrUnlimitedTimeoutAppliesToAnExistingSession(long seconds) {
        String id = sessions.create(0, session -> session.setMaxInactiveInterval(Duration.ofSeconds(1)));
        sessions.request(1, id, session -> session.setMaxInactiveInterval(Duration.ofSeconds(seconds)));

        sessions.cluster.advance(Duration.ofSeconds(70));

        assertThat(sessions.load(2, id).isExpired()).isFalse();
    }

    @Test
    void anOversizedSessionIsRefusedAndKeepsItsIdAndContent() {
        String id = sessions.create(0, session -> session.setAttribute("cart", "apple"));
        Session session = sessions.load(0, id);
        loginAs("ann").accept(session);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> sessions.save(0, session, it -> it.setAttribute("report", new byte[300_000])))
                .withMessageContainingAll("too large", "report", "grapevine.maps.max-entry")
                .withMessageNotContaining(SessionIds.key(id));

        assertThat(sessions.save(0, session, it -> {})).isEqualTo(id);
        assertThat(sessions.user(1, id)).isEqualTo("anonymous");
        assertThat(attributes(1, id)).isEqualTo(Map.of("cart", "apple"));
    }

    @Test
    void anAttributeThatNoInstanceCouldReadFailsItsWriter() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> sessions.create(0, session -> session.setAttribute("name", new CompositeName())))
                .withMessageContainingAll("'name'", "javax.naming.CompositeName", "grapevine.sessions.allowed-classes");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> sessions.create(0, session -> session.setAttribute("lock", new Object())))
                .withMessageContainingAll("'lock'", "Serializable");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "short", "0f8fad5b-d9cb-469f-a165-70867728950e", "\ud800aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
            })
    void aForeignIdIsAbsentAndItsDeletionStoresNothing(String id) {
        assertThat(sessions.user(0, id)).isEqualTo("absent");
        sessions.await(sessions.store(0).delete(id));

        assertThat(sessions.cluster.node(0).storeStats()).isEmpty();
    }
}
