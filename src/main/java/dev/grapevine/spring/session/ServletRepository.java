package dev.grapevine.spring.session;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;

/** The session repository of servlet applications. */
class ServletRepository implements FindByIndexNameSessionRepository<Session> {

    /** Frees the request's thread if a disk hangs. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final SessionStore store;
    private final Duration timeout;

    ServletRepository(SessionStore store, Duration timeout) {
        this.store = store;
        this.timeout = timeout;
    }

    @Override
    public Session createSession() {
        return store.create(timeout);
    }

    @Override
    public void save(Session session) {
        store.save(session).block(LIMIT);
    }

    @Override
    public @Nullable Session findById(String id) {
        return store.find(id).block(LIMIT);
    }

    @Override
    public void deleteById(String id) {
        store.delete(id).block(LIMIT);
    }

    @Override
    public Map<String, Session> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        return Objects.requireNonNull(store.findByIndex(indexName, indexValue).block(LIMIT));
    }
}
