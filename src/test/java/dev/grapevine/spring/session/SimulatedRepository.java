package dev.grapevine.spring.session;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.test.util.ReflectionTestUtils;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The session store of a simulated node. Its caller numbers the ids, because random ones would make runs differ. */
@NullMarked
public final class SimulatedRepository {

    public static final String PRINCIPAL = FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

    private final Grapevine node;
    private final SessionStore store;
    private final LongSupplier clock;

    /** The listener gets the number of a session, and {@code CREATED}, {@code DELETED} or {@code EXPIRED}. */
    public SimulatedRepository(
            Grapevine node, Scheduler scheduler, boolean requiresMajority, BiConsumer<Integer, String> listener) {
        this.node = node;
        clock = () -> scheduler.now(TimeUnit.MILLISECONDS);
        AttributeSerializer codec = new AttributeSerializer(List.of(), List.of("dev.grapevine"), null);
        store = new SessionStore(node, codec, session -> Map.of(), 1 << 26, requiresMajority, clock, scheduler);
        store.start(transition -> listener.accept(
                Integer.valueOf(SessionIds.key(transition.session().id())),
                transition.kind().name()));
    }

    public static String id(int session, int generation) {
        return String.format(Locale.ROOT, "%012d%024d", session, generation);
    }

    public Session create(String id, Duration timeout) {
        Session session = store.create(timeout);
        long now = clock.getAsLong() + node.clockCorrection().toMillis();
        ReflectionTestUtils.setField(session, "base", new StoredSession(id, now, 0, new TreeMap<>()));
        changeId(session, id);
        return session;
    }

    public static void changeId(Session session, String id) {
        ReflectionTestUtils.setField(session, "id", id);
    }

    public Mono<Session> find(String id) {
        return store.find(id).doOnNext(session -> session.setLastAccessedTime(Instant.ofEpochMilli(clock.getAsLong())));
    }

    public Mono<Session> findByPrincipal(String principal, String id) {
        return store.findByIndex(PRINCIPAL, principal).mapNotNull(sessions -> sessions.get(id));
    }

    public Mono<Void> save(Session session) {
        return store.save(session);
    }

    public Mono<Void> delete(String id) {
        return store.delete(id);
    }
}
