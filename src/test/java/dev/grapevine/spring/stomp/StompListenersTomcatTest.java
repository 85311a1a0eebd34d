package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.web.socket.messaging.AbstractSubProtocolEvent;
import org.springframework.web.socket.messaging.SessionDisconnectEvent;

/** The application's listeners of session events fail or run late, ahead of the registries. */
@NullMarked
@Tag("ci")
@Tag("real-time")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StompListenersTomcatTest {

    private static final String REPLIES = "/user/queue/replies";

    private final StompInstance here = StompInstance.start(null, List.of(Listener.class));
    private final StompInstance there = StompInstance.start(here, List.of());
    private final Listener listener = here.context().getBean(Listener.class);
    private final SimpleApplicationEventMulticaster events =
            here.context().getBean(SimpleApplicationEventMulticaster.class);

    static final class Listener {
        volatile Consumer<AbstractSubProtocolEvent> action = event -> {};

        @EventListener
        @Order(Ordered.HIGHEST_PRECEDENCE)
        void on(AbstractSubProtocolEvent event) {
            action.accept(event);
        }
    }

    @AfterEach
    void reset() {
        listener.action = event -> {};
        events.setTaskExecutor(null);
    }

    @AfterAll
    void stop() {
        there.close();
        here.close();
    }

    private void failOnEveryEvent() {
        listener.action = event -> {
            throw new IllegalStateException("the listener fails");
        };
    }

    private boolean isLocal(ChatClient client) {
        return here.context().getBean(SessionDirectory.class).isLocal(client.id());
    }

    private void assertRepliesReach(ChatClient guest) {
        guest.subscribe(REPLIES);
        guest.send("/app/user", "from here");
        assertThat(guest.next()).isEqualTo("from here");

        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setSessionId(guest.id());
        headers.setLeaveMutable(true);
        there.template().convertAndSendToUser(guest.id(), "/queue/replies", "from there", headers.getMessageHeaders());
        assertThat(guest.next()).isEqualTo("from there");
    }

    @Test
    void aGuestGetsRepliesAlthoughAListenerFails() {
        failOnEveryEvent();
        ChatClient guest = new ChatClient(here, null);

        assertRepliesReach(guest);

        guest.close();
        Await.until("the guest is forgotten", () -> !isLocal(guest));
    }

    @Test
    void aGuestGetsRepliesBeforeAsynchronousListenersHaveRun() {
        events.setTaskExecutor(task -> {});

        try (ChatClient guest = new ChatClient(here, null)) {
            assertRepliesReach(guest);
        }
    }

    @Test
    void aClosedSessionLeavesEveryRegistryAlthoughAListenerFails() {
        ChatClient ann = new ChatClient(here, "ann");
        there.awaitSessions("ann", 1);
        failOnEveryEvent();

        ann.close();

        here.awaitSessions("ann", 0);
        there.awaitSessions("ann", 0);
    }

    @Test
    void aConnectedEventThatArrivesAfterTheCloseListsNobody() {
        Queue<Runnable> late = new ConcurrentLinkedQueue<>();
        events.setTaskExecutor(late::add);
        ChatClient bob = new ChatClient(here, "bob");
        events.setTaskExecutor(null);
        CountDownLatch closed = new CountDownLatch(1);
        here.context().addApplicationListener(event -> {
            if (event instanceof SessionDisconnectEvent gone
                    && gone.getSessionId().equals(bob.id())) {
                closed.countDown();
            }
        });
        bob.close();
        Await.opened(closed);

        late.forEach(Runnable::run);

        assertThat(here.users().getUser("bob")).isNull();
        assertThat(isLocal(bob)).isFalse();
    }

    @Test
    void aListenerAheadOfTheRegistryStillFindsTheUserWhoDisconnects() {
        ChatClient cy = new ChatClient(here, "cy");
        CompletableFuture<Boolean> isListed = new CompletableFuture<>();
        listener.action = event -> {
            if (event instanceof SessionDisconnectEvent gone
                    && gone.getSessionId().equals(cy.id())) {
                isListed.complete(here.users().getUser("cy") != null);
            }
        };

        cy.close();

        assertThat(isListed).succeedsWithin(Await.PATIENCE).isEqualTo(true);
    }
}
