package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.spring.GrapevineLifecycle;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.EventListener;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.broker.BrokerAvailabilityEvent;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.messaging.simp.user.UserDestinationResolver;
import org.springframework.messaging.simp.user.UserDestinationResult;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.web.socket.messaging.DefaultSimpUserRegistry;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

/** Real clients of instances that start, drain and restart. */
@NullMarked
class StompLifecycleTomcatTest {

    private static final String ROOM = "/topic/room";

    private final Deque<StompInstance> instances = new ArrayDeque<>();

    @AfterEach
    void stop() {
        instances.forEach(StompInstance::close);
    }

    private StompInstance start(@Nullable StompInstance seed, List<Class<?>> extras, String... properties) {
        instances.push(StompInstance.start(seed, extras, properties));
        return instances.element();
    }

    private static ChatClient connect(StompInstance instance, String user, String... destinations) {
        ChatClient client = new ChatClient(instance, user);
        List.of(destinations).forEach(client::subscribe);
        return client;
    }

    private static List<String> numbers(String prefix, int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> prefix + i).toList();
    }

    @Test
    void connectedClientsGetEachMessageOnceThroughARollingDeploy() {
        StompInstance first = start(null, List.of());
        StompInstance second = start(first, List.of());
        ChatClient onSecond = connect(second, "ann", ROOM);

        Ticker fromFirst = new Ticker(first);
        StompInstance third = start(second, List.of());
        ChatClient onThird = connect(third, "bob", ROOM);
        int start = Integer.parseInt(onThird.next());
        int sent = fromFirst.finishAndClose();
        assertThat(onSecond.untilEnd()).isEqualTo(numbers("", 0, sent));
        assertThat(onThird.untilEnd()).isEqualTo(numbers("", start + 1, sent));

        Ticker fromThird = new Ticker(third);
        StompInstance fourth = start(third, List.of());
        ChatClient onFourth = connect(fourth, "cy", ROOM);
        start = Integer.parseInt(onFourth.next());
        second.close();
        sent = fromThird.finishAndClose();
        assertThat(onFourth.untilEnd()).isEqualTo(numbers("", start + 1, sent));
        assertThat(fourth.count("lost")).isZero();
        Await.until("only cy is left", () -> fourth.users().getUserCount() == 1);
    }

    /** Sends consecutive numbers, and a last burst right before its instance stops. */
    private static final class Ticker {
        private final StompInstance instance;
        private final Disposable ticks;
        private int sent;
        private boolean isFinished;

        Ticker(StompInstance instance) {
            this.instance = instance;
            ticks = Flux.interval(Duration.ofMillis(5)).onBackpressureDrop().subscribe(tick -> send());
        }

        private synchronized void send() {
            if (!isFinished) {
                instance.template().convertAndSend(ROOM, String.valueOf(sent++));
            }
        }

        synchronized int finishAndClose() {
            ticks.dispose();
            IntStream.range(0, 2_000).forEach(i -> send());
            isFinished = true;
            instance.template().convertAndSend(ROOM, "end");
            instance.close();
            return sent;
        }
    }

    @Test
    void theClientsOfADrainingInstanceStillGetTheirMessages() {
        StompInstance staying = start(null, List.of());
        StompInstance draining = start(staying, List.of(SlowShutdown.class));
        ChatClient client = connect(draining, "ann", ROOM, "/user/queue/replies");
        SlowShutdown shutdown = draining.context().getBean(SlowShutdown.class);
        staying.awaitSessions("ann", 1);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(draining::close);
        try {
            staying.awaitSessions("ann", 0);
            staying.template().convertAndSendToUser("ann", "/queue/replies", "hello");
            staying.template().convertAndSend(ROOM, "end");
            assertThat(client.untilEnd()).containsExactly("hello");
            assertThat(draining.node().currentState()).isEqualTo(JoinState.LEFT);
        } finally {
            shutdown.mayEnd.countDown();
        }
        assertThat(closed).succeedsWithin(Await.PATIENCE);
    }

    /** Holds the shutdown after the node has left, as a slow HTTP request does. */
    static final class SlowShutdown implements SmartLifecycle {
        final CountDownLatch mayEnd = new CountDownLatch(1);

        @Override
        public int getPhase() {
            return GrapevineLifecycle.MEMBERSHIP_PHASE - 1;
        }

        @Override
        public void start() {}

        @Override
        public void stop() {
            Await.opened(mayEnd);
        }

        @Override
        public boolean isRunning() {
            return mayEnd.getCount() > 0;
        }
    }

    @Test
    void messagesFromBeforeTheJoinAndAfterTheDrainArriveAndTheContextCanRestart() {
        StompInstance staying = start(null, List.of());
        ChatClient watcher = connect(staying, "ann", ROOM);
        StompInstance restarted = start(staying, List.of(Announcer.class));
        assertThat(watcher.next()).isEqualTo("available: true");

        restarted.context().stop();
        assertThat(watcher.next()).isEqualTo("available: false");
        restarted.context().start();
        assertThat(restarted.count("not_sent"))
                .as("sent before the stopped node is replaced")
                .isOne();

        ChatClient client = connect(restarted, "bob", ROOM);
        staying.awaitSessions("bob", 1);
        restarted.awaitSessions("ann", 1);
        staying.template().convertAndSend(ROOM, "hello");
        staying.template().convertAndSend(ROOM, "end");
        assertThat(client.untilEnd()).containsExactly("hello");
        restarted.template().convertAndSend(ROOM, "end");
        assertThat(watcher.untilEnd()).containsExactly("hello");
        assertThat(watcher.untilEnd()).isEmpty();
    }

    /** Spring's broker starts before the node binds, and stops after it has drained. */
    record Announcer(SimpMessagingTemplate template) {
        @EventListener
        void on(BrokerAvailabilityEvent event) {
            template.convertAndSend(ROOM, "available: " + event.isBrokerAvailable());
        }
    }

    @Test
    @Tag("ci")
    @Tag("real-time")
    void messagesReachUsersOfEveryInstanceThroughTheApplicationsOwnRegistry() {
        StompInstance a = start(null, List.of(OwnRegistry.class));
        StompInstance b = start(a, List.of(OwnRegistry.class));
        ChatClient here = connect(a, "ann", ROOM, "/user/queue/replies");
        ChatClient there = connect(b, "ann", ROOM, "/user/queue/replies");

        a.template().convertAndSendToUser("ann", "/queue/replies", "hello");
        SimpMessageHeaderAccessor unlisted = SimpMessageHeaderAccessor.create();
        unlisted.setSessionId(there.id());
        unlisted.setLeaveMutable(true);
        a.template().convertAndSendToUser("ann", "/queue/replies", "unlisted", unlisted.getMessageHeaders());
        a.template().convertAndSend(ROOM, "end");

        assertThat(here.untilEnd()).containsExactly("hello", "unlisted");
        assertThat(there.untilEnd()).containsExactly("hello", "unlisted");
        assertThat(a.users()).isInstanceOf(OwnRegistry.class);
        SimpUserRegistry cluster = a.context().getBean("grapevineUserRegistry", SimpUserRegistry.class);
        Await.until(
                "both sessions are listed",
                () -> cluster.findSubscriptions(each -> true).size() == 4);
    }

    @Primary
    static final class OwnRegistry extends DefaultSimpUserRegistry {}

    @Test
    void aCustomUserPrefixWorksWithDotsAndAPreservedReceiveOrder() {
        StompInstance a = start(null, List.of(), "chat.custom=true");
        StompInstance b = start(a, List.of(), "chat.custom=true");
        ChatClient here = connect(a, "ann", "topic.room.*", "/private/queue.replies");
        ChatClient there = connect(b, "ann", "topic.room.*", "/private/queue.replies");
        a.awaitSessions("ann", 2);

        here.send("/private/bob/queue.replies", "for bob");
        a.template().convertAndSendToUser("ann", "queue.replies", "hello");
        List<String> texts = new ArrayList<>(numbers("", 0, 100));
        texts.forEach(text -> here.send("topic.room.1", text));
        here.send("topic.room.1", "end");

        texts.add(0, "hello");
        assertThat(here.untilEnd()).isEqualTo(texts);
        assertThat(there.untilEnd()).isEqualTo(texts);
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setDestination("/private/ann/queue.replies");
        assertThat(a.context()
                        .getBean(UserDestinationResolver.class)
                        .resolveDestination(MessageBuilder.createMessage("", headers.getMessageHeaders())))
                .as("Spring keeps state for each resolved session until it disconnects here")
                .extracting(UserDestinationResult::getSessionIds)
                .isEqualTo(Set.of(here.id()));
    }
}
