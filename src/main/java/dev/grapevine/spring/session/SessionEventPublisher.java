package dev.grapevine.spring.session;

import dev.grapevine.spring.session.SessionEvents.Event;
import dev.grapevine.spring.session.SessionTracker.Transition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationListenerMethodAdapter;
import org.springframework.context.event.GenericApplicationListener;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.session.Session;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;
import org.springframework.session.web.http.SessionEventHttpSessionListenerAdapter;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Publishes Spring Session's events on a pool, in order for each session. A slow listener delays no request. */
final class SessionEventPublisher implements Consumer<Transition> {

    private static final Logger LOG = LoggerFactory.getLogger(SessionEventPublisher.class);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

    private final ApplicationContext context;
    private final SessionStore store;
    private final Scheduler threads;
    private final Map<String, CompletableFuture<?>> lastPendingByKey = new ConcurrentHashMap<>();
    private final AtomicLong pendingBytes = new AtomicLong();

    SessionEventPublisher(ApplicationContext context, SessionStore store, Scheduler threads) {
        this.context = context;
        this.store = store;
        this.threads = threads;
    }

    /** Returns whether the application has a listener for session events, other than an {@code HttpSessionListener}. */
    static boolean hasListener(ApplicationContext context) {
        Collection<ApplicationListener<?>> listeners = new ArrayList<>();
        context.getBeansOfType(ApplicationListener.class, false, true).values().forEach(listeners::add);
        if (context instanceof AbstractApplicationContext registry) {
            listeners.addAll(registry.getApplicationListeners());
        }
        return listeners.stream().anyMatch(SessionEventPublisher::isInterested);
    }

    private static boolean isInterested(ApplicationListener<?> listener) {
        GenericApplicationListener types = new GenericApplicationListenerAdapter(listener);
        // Every application has listeners of Spring's own that accept all events, and ignore these.
        boolean isInfrastructure = listener.getClass().getName().startsWith("org.springframework.")
                && !(listener instanceof ApplicationListenerMethodAdapter)
                && (types.supportsEventType(ApplicationEvent.class)
                        || listener instanceof SessionEventHttpSessionListenerAdapter);
        return !isInfrastructure
                && Stream.of(SessionCreatedEvent.class, SessionDeletedEvent.class, SessionExpiredEvent.class)
                        .anyMatch(types::supportsEventType);
    }

    /** The backlog may hold as much as the sessions themselves, since all of them can expire together. */
    @Override
    public synchronized void accept(Transition transition) {
        long bytes = SessionFamily.ENTRY_BYTES + transition.session().size();
        if (pendingBytes.get() > store.maxBytes()) {
            store.events().report(Event.UNPUBLISHED, "Dropping session events, because a listener is too slow");
            return;
        }
        pendingBytes.addAndGet(bytes);
        String key = SessionIds.key(transition.session().id());
        CompletableFuture<?> published = lastPendingByKey
                .getOrDefault(key, CompletableFuture.completedFuture(null))
                .thenRunAsync(() -> publish(transition), threads::schedule)
                .exceptionally(failure -> {
                    LOG.error("A listener failed at the session event {}", transition.kind(), failure.getCause());
                    return null;
                });
        lastPendingByKey.put(key, published);
        var unused = published.thenRun(() -> {
            lastPendingByKey.remove(key, published);
            pendingBytes.addAndGet(-bytes);
        });
    }

    /** Waits for the backlog, while the listeners' beans still exist. */
    Mono<Void> drain(Scheduler timer) {
        return Mono.fromFuture(
                        () -> CompletableFuture.allOf(lastPendingByKey.values().toArray(CompletableFuture[]::new)))
                .timeout(DRAIN_TIMEOUT, timer)
                .doOnError(late -> LOG.warn(
                        "Stopping before the listeners have handled the events of {} sessions",
                        lastPendingByKey.size()))
                .onErrorComplete();
    }

    private void publish(Transition transition) {
        Session session = store.toSession(transition.session(), transition.logouts());
        ApplicationEvent event =
                switch (transition.kind()) {
                    case CREATED -> new SessionCreatedEvent(this, session);
                    case DELETED -> new SessionDeletedEvent(this, session);
                    case EXPIRED -> new SessionExpiredEvent(this, session);
                };
        context.publishEvent(event);
    }
}
