package dev.grapevine.spring.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.session.SessionEvents.Event;
import dev.grapevine.spring.session.SessionTracker.Kind;
import dev.grapevine.spring.session.SessionTracker.Transition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.security.context.DelegatingApplicationListener;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDestroyedEvent;
import org.springframework.session.events.SessionExpiredEvent;
import org.springframework.session.web.http.SessionEventHttpSessionListenerAdapter;
import reactor.core.scheduler.Schedulers;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class SessionEventPublisherTest {

    private static final int LIMIT = 100_000;

    static class Annotated {
        @EventListener
        void on(SessionDestroyedEvent event) {}
    }

    static class AnnotatedForAll {
        @EventListener
        void on(ApplicationEvent event) {}
    }

    static class Lambda {
        @Bean
        ApplicationListener<SessionExpiredEvent> listener() {
            return event -> {};
        }
    }

    @Lazy
    static class LazyBean implements ApplicationListener<SessionCreatedEvent> {
        @Override
        public void onApplicationEvent(SessionCreatedEvent event) {}
    }

    static class Unrelated {
        @EventListener
        void on(ContextClosedEvent event) {}

        @Bean
        DelegatingApplicationListener security() {
            return new DelegatingApplicationListener();
        }

        @Bean
        SessionEventHttpSessionListenerAdapter adapter() {
            return new SessionEventHttpSessionListenerAdapter(List.of());
        }
    }

    static class Failing {
        final List<String> seen = new ArrayList<>();

        @EventListener
        void on(AbstractSessionEvent event) {
            seen.add(event.getClass().getSimpleName());
            throw new IllegalStateException("The database is down");
        }
    }

    private static Transition transition(Kind kind, String id) {
        return new Transition(kind, new StoredSession(id.repeat(12), 1, 1, new TreeMap<>()), 0);
    }

    private static SessionStore store() {
        return new SimulatedSessions(SimulatedCluster.builder().members(1), true, LIMIT).store(0);
    }

    @ParameterizedTest
    @ValueSource(classes = {Annotated.class, AnnotatedForAll.class, Lambda.class, LazyBean.class, Unrelated.class})
    void onlyListenersOfSessionEventsCount(Class<?> type) {
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(type)) {
            assertThat(SessionEventPublisher.hasListener(context)).isEqualTo(type != Unrelated.class);
        }
    }

    @Test
    void aFailingListenerIsLoggedAndGetsTheLaterEvents() {
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Failing.class)) {
            SessionEventPublisher publisher = new SessionEventPublisher(context, store(), Schedulers.immediate());

            List<String> log = LogLines.of(SessionEventPublisher.class.getName(), () -> List.of(Kind.values())
                    .forEach(kind -> publisher.accept(transition(kind, "secret"))));

            assertThat(context.getBean(Failing.class).seen)
                    .containsExactly("SessionCreatedEvent", "SessionDeletedEvent", "SessionExpiredEvent");
            assertThat(log).hasSize(3).noneMatch(line -> line.contains("secret"));
        }
    }

    @Test
    void anEventWaitsOnlyForThoseOfItsOwnSessionAndAStopWaitsForAll() {
        List<Runnable> started = new ArrayList<>();
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Failing.class)) {
            SessionEventPublisher publisher =
                    new SessionEventPublisher(context, store(), Schedulers.fromExecutor(started::add));
            publisher.accept(transition(Kind.CREATED, "slow"));
            publisher.accept(transition(Kind.EXPIRED, "slow"));
            publisher.accept(transition(Kind.DELETED, "other"));
            CompletableFuture<Void> drained =
                    publisher.drain(VirtualTimeScheduler.create()).toFuture();
            assertThat(started).hasSize(2);

            started.get(1).run();
            started.get(0).run();
            assertThat(drained).isNotDone();
            started.get(2).run();

            assertThat(drained).isCompleted();
            assertThat(context.getBean(Failing.class).seen)
                    .containsExactly("SessionDeletedEvent", "SessionCreatedEvent", "SessionExpiredEvent");
        }
    }

    @Test
    void aStopGivesUpOnAHangingListenerWithAWarning() {
        VirtualTimeScheduler timer = VirtualTimeScheduler.create();
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Annotated.class)) {
            SessionEventPublisher publisher =
                    new SessionEventPublisher(context, store(), Schedulers.fromExecutor(neverRun -> {}));
            publisher.accept(transition(Kind.CREATED, "hanging"));
            CompletableFuture<Void> drained = publisher.drain(timer).toFuture();

            List<String> log = LogLines.of(
                    SessionEventPublisher.class.getName(), () -> timer.advanceTimeBy(Duration.ofSeconds(5)));

            assertThat(drained).isCompleted();
            assertThat(log).singleElement().asString().contains("events of 1 sessions");
        }
    }

    @Test
    void eventsBeyondTheBacklogAreCountedUntilTheListenerCatchesUp() {
        List<Runnable> backlog = new ArrayList<>();
        SessionStore store = store();
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Annotated.class)) {
            SessionEventPublisher publisher =
                    new SessionEventPublisher(context, store, Schedulers.fromExecutor(backlog::add));
            for (int i = 0; i < 1_000; i++) {
                publisher.accept(transition(Kind.CREATED, Integer.toString(1_000 + i)));
            }
            int accepted = backlog.size();
            assertThat(accepted).isBetween(100, LIMIT / SessionFamily.ENTRY_BYTES);

            backlog.forEach(Runnable::run);
            publisher.accept(transition(Kind.CREATED, "later"));

            assertThat(backlog).hasSize(accepted + 1);
            assertThat(store.events().count(Event.UNPUBLISHED)).isEqualTo(1_000 - accepted);
        }
    }
}
