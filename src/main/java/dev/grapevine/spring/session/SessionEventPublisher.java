package dev.grapevine.spring.session;

import dev.grapevine.spring.session.SessionEvents.Event;
import dev.grapevine.spring.session.SessionTracker.Transition;
import java.util.ArrayList;
import java.util.Collection;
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
import reactor.core.scheduler.Scheduler;

/** Publishes Spring Session's events in order, on a thread where a slow listener delays no request. */
final class SessionEventPublisher implements Consumer<Transition> {

    private static final Logger LOG = LoggerFactory.getLogger(SessionEventPublisher.class);

    private final ApplicationContext context;
    private final SessionStore store;
    private final Scheduler thread;
    private final AtomicLong pendingBytes = new AtomicLong();

    SessionEventPublisher(ApplicationContext context, SessionStore store, Scheduler thread) {
        this.context = context;
        this.store = store;
        this.thread = thread;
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
    public void accept(Transition transition) {
        long bytes = SessionFamily.ENTRY_BYTES + transition.session().size();
        if (pendingBytes.get() > store.maxBytes()) {
            store.events().report(Event.UNPUBLISHED, "Dropping session events, because a listener is too slow");
            return;
        }
        pendingBytes.addAndGet(bytes);
        thread.schedule(() -> {
            pendingBytes.addAndGet(-bytes);
            publish(transition);
        });
    }

    private void publish(Transition transition) {
        Session session = store.toSession(transition.session(), transition.logouts());
        ApplicationEvent event =
                switch (transition.kind()) {
                    case CREATED -> new SessionCreatedEvent(this, session);
                    case DELETED -> new SessionDeletedEvent(this, session);
                    case EXPIRED -> new SessionExpiredEvent(this, session);
                };
        try {
            context.publishEvent(event);
        } catch (RuntimeException failure) {
            LOG.error("A listener of {} failed", event.getClass().getSimpleName(), failure);
        }
    }
}
