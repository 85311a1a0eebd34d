package dev.grapevine.spring.session;

import java.time.Duration;
import java.util.Map;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.Session;
import reactor.core.publisher.Mono;

/** The session repository of WebFlux applications. */
class ReactiveRepository
        implements ReactiveSessionRepository<Session>, ReactiveFindByIndexNameSessionRepository<Session> {

    private final SessionStore store;
    private final Duration timeout;

    ReactiveRepository(SessionStore store, Duration timeout) {
        this.store = store;
        this.timeout = timeout;
    }

    @Override
    public Mono<Session> createSession() {
        return Mono.fromSupplier(() -> store.create(timeout));
    }

    @Override
    public Mono<Void> save(Session session) {
        return store.save(session);
    }

    @Override
    public Mono<Session> findById(String id) {
        return store.find(id);
    }

    @Override
    public Mono<Void> deleteById(String id) {
        return store.delete(id);
    }

    @Override
    public Mono<Map<String, Session>> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        return store.findByIndex(indexName, indexValue);
    }
}
