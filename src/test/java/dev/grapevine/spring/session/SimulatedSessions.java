package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import dev.grapevine.spring.session.SessionTracker.Transition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.session.Session;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** A session store on each member of a simulated cluster, and the calls that Spring makes for a request. */
@NullMarked
final class SimulatedSessions {

    static final String CONTEXT = "SPRING_SECURITY_CONTEXT";
    static final Duration TIMEOUT = Duration.ofMinutes(30);
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    final SimulatedCluster cluster;
    private final Map<Integer, SessionStore> stores = new HashMap<>();
    private final Map<Integer, List<Transition>> transitions = new HashMap<>();

    SimulatedSessions(SimulatedClusterBuilder builder, boolean requiresMajority, long maxBytes) {
        cluster = builder.start();
        cluster.onStart((member, node) -> {
            Scheduler clock = cluster.scheduler(member);
            AttributeSerializer codec = new AttributeSerializer(List.of(), List.of("dev.grapevine"), null);
            stores.put(
                    member,
                    new SessionStore(
                            node,
                            codec,
                            session -> Map.of(),
                            maxBytes,
                            requiresMajority,
                            () -> clock.now(TimeUnit.MILLISECONDS),
                            clock));
            transitions.put(member, new ArrayList<>());
            store(member).start(transitions(member)::add);
        });
        cluster.awaitMembership(DEADLINE);
        for (int member = 0; member < cluster.size(); member++) {
            awaitReady(member);
        }
    }

    static SimulatedSessions start(int members, long seed) {
        return new SimulatedSessions(SimulatedCluster.builder().members(members).seed(seed), true, 1 << 26);
    }

    static SimulatedSessions withoutMajority(int members, long seed) {
        return new SimulatedSessions(SimulatedCluster.builder().members(members).seed(seed), false, 1 << 26);
    }

    SessionStore store(int member) {
        return Objects.requireNonNull(stores.get(member));
    }

    /** Returns what a member has reported since its last start. */
    List<Transition> transitions(int member) {
        return Objects.requireNonNull(transitions.get(member));
    }

    List<String> events(int member) {
        return transitions(member).stream()
                .map(transition ->
                        transition.kind() + " " + transition.session().id())
                .toList();
    }

    <T> @Nullable T await(Mono<T> call) {
        return cluster.await(call, DEADLINE);
    }

    void awaitReady(int member) {
        await(cluster.node(member).ready());
    }

    void stop(int member) {
        await(cluster.node(member).stop());
        cluster.stop(member);
    }

    @Nullable Session find(int member, String id) {
        Session session = await(store(member).find(id));
        if (session != null) {
            session.setLastAccessedTime(
                    Instant.ofEpochMilli(cluster.scheduler(member).now(TimeUnit.MILLISECONDS)));
        }
        return session;
    }

    Session load(int member, String id) {
        Session session = find(member, id);
        assertThat(session).as("the session at member %d", member).isNotNull();
        return session;
    }

    /** Returns the id that the response would carry. */
    String save(int member, Session session, Consumer<Session> change) {
        change.accept(session);
        await(store(member).save(session));
        return session.getId();
    }

    String create(int member, Consumer<Session> change) {
        return save(member, store(member).create(TIMEOUT), change);
    }

    String request(int member, String id, Consumer<Session> change) {
        return save(member, load(member, id), change);
    }

    String login(int member, String user) {
        return request(member, create(member, session -> session.setAttribute("token", "t")), loginAs(user));
    }

    /** Logs out as WebFlux does, or else as a servlet application does. */
    void logout(int member, String id, boolean isWebFlux) {
        if (isWebFlux) {
            request(member, id, session -> {
                session.removeAttribute(CONTEXT);
                session.changeSessionId();
            });
        } else {
            await(store(member).delete(id));
        }
    }

    static Consumer<Session> loginAs(String user) {
        return session -> {
            session.changeSessionId();
            session.setAttribute(
                    CONTEXT,
                    new SecurityContextImpl(UsernamePasswordAuthenticationToken.authenticated(user, null, List.of())));
        };
    }

    /** Returns the user of a session, "anonymous", "absent" or "503". */
    String user(int member, String id) {
        try {
            Session session = find(member, id);
            SecurityContext context = session == null ? null : session.getAttribute(CONTEXT);
            return context != null ? context.getAuthentication().getName() : session == null ? "absent" : "anonymous";
        } catch (SessionUnavailableException unavailable) {
            return "503";
        }
    }

    List<String> users(String id, int... members) {
        return Arrays.stream(members).mapToObj(member -> user(member, id)).toList();
    }
}
