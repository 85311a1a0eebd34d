package dev.grapevine.spring.session;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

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
        await(store.save(session));
    }

    @Override
    public @Nullable Session findById(String id) {
        return await(store.find(id));
    }

    @Override
    public void deleteById(String id) {
        await(store.delete(id));
    }

    @Override
    public Map<String, Session> findByIndexNameAndIndexValue(String indexName, String indexValue) {
        return Objects.requireNonNull(await(store.findByIndex(indexName, indexValue)));
    }

    /**
     * Unlike {@code block()}, also waits on Reactor's non-blocking threads, on which an emitter may commit its response.
     * The store never needs those threads, so this cannot deadlock.
     */
    private static <T> @Nullable T await(Mono<T> call) {
        CompletableFuture<T> result = call.toFuture();
        try {
            return result.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException failure) {
            throw Exceptions.propagate(Objects.requireNonNull(failure.getCause()));
        } catch (TimeoutException late) {
            throw new SessionUnavailableException("Sessions are unavailable: no answer in " + LIMIT.toSeconds() + " s");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw Exceptions.propagate(interrupted);
        } finally {
            result.cancel(false);
        }
    }
}
