package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Presence;
import dev.grapevine.topic.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.stomp.StompHeaders;
import org.springframework.messaging.simp.stomp.StompSession;
import org.springframework.messaging.simp.user.SimpSession;
import org.springframework.messaging.simp.user.SimpSubscription;
import org.springframework.messaging.simp.user.SimpUser;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.util.MimeTypeUtils;
import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.messaging.SessionConnectedEvent;
import org.springframework.web.socket.messaging.SessionDisconnectEvent;
import reactor.test.StepVerifier;

/** Real clients of two instances. A last message "end" shows that nothing else was on its way. */
@NullMarked
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StompBrokerTomcatTest {

    private static final String ROOM = "/topic/room";
    private static final String REPLIES = "/user/queue/replies";

    private final StompInstance a =
            StompInstance.start(null, List.of(), "grapevine.stomp.local-prefixes=/topic/clock,/user/queue/local");
    private final StompInstance b = StompInstance.start(a, List.of(), "spring.main.lazy-initialization=true");
    private final List<ChatClient> clients = new ArrayList<>();

    @AfterEach
    void disconnect() {
        clients.forEach(ChatClient::close);
        clients.clear();
        Await.until("no users", () -> a.users().getUserCount() + b.users().getUserCount() == 0);
    }

    @AfterAll
    void stop() {
        b.close();
        a.close();
    }

    private ChatClient connect(StompInstance instance, @Nullable String user, String... destinations) {
        ChatClient client = new ChatClient(instance, user);
        clients.add(client);
        client.subscribe("/topic/end");
        List.of(destinations).forEach(client::subscribe);
        return client;
    }

    private void end() {
        a.template().convertAndSend("/topic/end", "end");
    }

    @Test
    void aTemplateReachesTheSubscribersOfEveryInstanceOnce() {
        ChatClient here = connect(a, null, ROOM);
        ChatClient there = connect(b, null, "/topic/r*");

        a.template().convertAndSend(ROOM, "hello");
        assertThat(there.next()).isEqualTo("hello");
        b.template().convertAndSend(ROOM, "back");
        assertThat(List.of(here.next(), here.next())).containsExactlyInAnyOrder("hello", "back");
        end();

        assertThat(here.untilEnd()).isEmpty();
        assertThat(there.untilEnd()).containsExactly("back");
    }

    @Test
    void sendToReachesAnotherInstance() {
        ChatClient there = connect(b, null, ROOM);

        connect(a, null).send("/app/all", "hello");

        assertThat(there.next()).isEqualTo("hello");
        end();
        assertThat(there.untilEnd()).isEmpty();
    }

    @Test
    void aClientsOwnFrameKeepsItsHeadersAndBinaryBody() {
        ChatClient there = connect(b, null, ROOM);
        StompHeaders headers = new StompHeaders();
        headers.setDestination(ROOM);
        headers.setContentType(MimeTypeUtils.APPLICATION_OCTET_STREAM);
        headers.add("colour", "grün");
        headers.add(SimpMessageHeaderAccessor.ORIGINAL_DESTINATION, ROOM); // must not pass for a resolved copy

        connect(a, null).send(headers, new byte[] {0, -1, 10, -128});

        ChatClient.Frame frame = there.nextFrame();
        assertThat(frame.body().toArray()).containsExactly(0, -1, 10, -128);
        assertThat(frame.headers().get("colour")).containsExactly("grün");
        assertThat(frame.headers().getContentType()).isEqualTo(MimeTypeUtils.APPLICATION_OCTET_STREAM);
        assertThat(frame.headers().getDestination()).isEqualTo(ROOM);
    }

    @Test
    void selectorsOnOtherInstancesSeeOnlyNativeHeaders() {
        ChatClient here = connect(a, null);
        ChatClient there = connect(b, null);
        for (ChatClient client : List.of(here, there)) {
            StompHeaders frame = new StompHeaders();
            // The second half admits the message with which the client probes its subscription.
            frame.add("selector", "headers.colour == 'red' or headers.shape == null");
            client.subscribe(ROOM, frame);
        }
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setHeader("colour", "red");
        headers.setNativeHeader("shape", "round");

        a.template().convertAndSend(ROOM, "native", Map.of("colour", "red", "shape", "round"));
        a.template().convertAndSend(ROOM, "not native", headers.getMessageHeaders());
        end();

        assertThat(here.untilEnd()).containsExactly("native", "not native");
        assertThat(there.untilEnd()).containsExactly("native");
    }

    @Test
    void sendToUserReachesEachSessionOfThatUserOnce() {
        ChatClient here = connect(a, "shop/ann", REPLIES);
        ChatClient there = connect(b, "shop/ann", REPLIES);
        ChatClient other = connect(b, "bob", REPLIES);
        a.awaitSessions("shop/ann", 2);

        here.send("/app/user", "hello");

        assertThat(here.next()).isEqualTo("hello");
        assertThat(there.nextFrame().headers().getDestination()).isEqualTo(REPLIES);
        end();
        assertThat(List.of(here, there, other))
                .allSatisfy(client -> assertThat(client.untilEnd()).isEmpty());
    }

    @Test
    void aReplyToOneSessionStaysOnItsInstance() {
        ChatClient here = connect(a, "ann", REPLIES);
        ChatClient anonymous = connect(a, null, REPLIES);
        ChatClient there = connect(b, "ann", REPLIES);
        long received = b.count("received");

        here.send("/app/session", "mine");
        anonymous.send("/app/session", "nobody's");

        assertThat(here.next()).isEqualTo("mine");
        assertThat(anonymous.next()).isEqualTo("nobody's");
        end();
        assertThat(there.untilEnd()).isEmpty();
        Await.until("only the end has travelled", () -> b.count("received") == received + 1);
    }

    @Test
    void aMessageForARemoteSessionReachesNoOtherSession() {
        ChatClient here = connect(a, "ann", REPLIES);
        ChatClient target = connect(b, "ann", REPLIES);
        ChatClient beside = connect(b, "ann", REPLIES);
        ChatClient anonymous = connect(b, null, REPLIES);
        a.awaitSessions("ann", 3);

        sendToSession("ann", target);
        sendToSession(anonymous.id(), anonymous);
        end();

        assertThat(target.untilEnd()).containsExactly(target.id());
        assertThat(anonymous.untilEnd()).containsExactly(anonymous.id());
        assertThat(here.untilEnd()).isEmpty();
        assertThat(beside.untilEnd()).isEmpty();
    }

    private void sendToSession(String user, ChatClient client) {
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setSessionId(client.id());
        headers.setLeaveMutable(true);
        a.template().convertAndSendToUser(user, "/queue/replies", client.id(), headers.getMessageHeaders());
    }

    @Test
    void theRegistryFollowsTheSessionsAndSubscriptionsOfAllInstances() {
        ChatClient here = connect(a, "ann");
        ChatClient there = connect(b, "ann");
        StompSession.Subscription room = connect(b, "bob").subscribe(ROOM);

        Await.until("bob is in the room", () -> inRoom().equals(List.of("bob")));
        a.awaitSessions("ann", 2);
        assertThat(a.users().getUserCount()).isEqualTo(2);
        assertThat(a.users().getUsers()).extracting(SimpUser::getName).containsExactlyInAnyOrder("ann", "bob");
        assertThat(user("ann").getSessions())
                .extracting(SimpSession::getId)
                .containsExactlyInAnyOrder(here.id(), there.id());
        assertThat(user("ann").getPrincipal()).isNotNull();
        assertThat(user("bob").getPrincipal()).isNull();

        room.unsubscribe();
        there.close();
        Await.until("the room is empty", () -> inRoom().isEmpty());
        a.awaitSessions("ann", 1);
    }

    @Test
    void usersOfAnyInstancePrintAsSpringsOwnDo() {
        ChatClient ann = connect(b, "ann");
        SimpUserRegistry springs = b.context().getBean("userRegistry", SimpUserRegistry.class);
        for (SimpUserRegistry users : List.of(springs, a.users(), b.users())) {
            Await.until(
                    "it is listed", () -> !users.findSubscriptions(each -> true).isEmpty());

            assertThat(users.getUser("ann"))
                    .hasToString(
                            "name=ann, sessions={%1$s=id=%1$s, subscriptions={0=destination=/topic/end}}", ann.id());
        }
    }

    @Test
    void thousandsOfUsersComeAndGo() {
        List<Message<byte[]>> sessions = IntStream.range(0, 5_000)
                .mapToObj(i -> MessageBuilder.withPayload(new byte[0])
                        .setHeader(SimpMessageHeaderAccessor.SESSION_ID_HEADER, "session" + i)
                        .build())
                .toList();

        sessions.forEach(each -> b.context()
                .publishEvent(new SessionConnectedEvent(
                        this, each, () -> "user" + each.getHeaders().getId())));
        Await.until("all are listed", () -> a.users().getUserCount() == 5_000);

        sessions.forEach(
                each -> b.context().publishEvent(new SessionDisconnectEvent(this, each, "", CloseStatus.NORMAL)));
        Await.until("all are gone", () -> a.users().getUserCount() == 0);
    }

    private SimpUser user(String name) {
        return Objects.requireNonNull(a.users().getUser(name));
    }

    private List<String> inRoom() {
        return a.users().findSubscriptions(each -> each.getDestination().equals(ROOM)).stream()
                .map(each -> each.getSession().getUser().getName())
                .toList();
    }

    @Test
    void subscriptionsBeyondTheSharedLimitAreCountedAndStillServed() {
        List<String> rooms = IntStream.range(0, 5)
                .mapToObj(i -> ROOM + i + "x".repeat(4_000))
                .toList();
        ChatClient there = connect(b, "ann", rooms.toArray(String[]::new));

        rooms.forEach(room -> a.template().convertAndSend(room, "hello"));
        end();

        assertThat(there.untilEnd()).hasSize(5);
        Await.until("the excess is counted", () -> b.count("not_listed") == 1);
        Await.until(
                "four are listed",
                () -> a.users().findSubscriptions(each -> true).stream()
                                .map(SimpSubscription::getDestination)
                                .filter(rooms::contains)
                                .count()
                        == 4);
    }

    @Test
    void localDestinationsStayOnTheirInstance() {
        ChatClient here = connect(a, "ann", "/topic/clock/*", "/user/queue/local");
        ChatClient there = connect(b, "ann", "/topic/clock/*", "/user/queue/local", "/topic/clockwork");

        a.template().convertAndSend("/topic/clockwork", "shared");
        a.template().convertAndSend("/topic/clock/utc", "tick");
        a.template().convertAndSendToUser("ann", "/queue/local", "tock");
        end();

        assertThat(here.untilEnd()).containsExactly("tick", "tock");
        assertThat(there.untilEnd()).containsExactly("shared");
    }

    @Test
    void anOversizedMessageFailsAlone() {
        ChatClient there = connect(b, null, ROOM);
        long refused = a.count("not_sent");

        a.template().convertAndSend(ROOM, "before");
        a.template().convertAndSend(ROOM, new byte[5 << 20]);
        a.template().convertAndSend(ROOM, "after");
        end();

        assertThat(there.untilEnd()).containsExactly("before", "after");
        assertThat(a.count("not_sent")).isEqualTo(refused + 1);
    }

    @Test
    void smallMessagesDoNotOvertakeLargeOnes() {
        ChatClient there = connect(b, null, ROOM);
        List<String> texts = IntStream.range(0, 40)
                .mapToObj(i -> i + "x".repeat(i % 2 * 60_000))
                .toList();

        texts.forEach(text -> a.template().convertAndSend(ROOM, text));
        end();

        assertThat(there.untilEnd()).isEqualTo(texts);
    }

    @Test
    void aBurstArrivesWholeAndInOrder() {
        ChatClient there = connect(b, null, ROOM);
        List<String> texts =
                IntStream.range(0, 50_000).mapToObj(String::valueOf).toList();

        texts.forEach(text -> a.template().convertAndSend(ROOM, text));
        end();

        assertThat(there.untilEnd()).isEqualTo(texts);
    }

    @Test
    void aWildcardSubscriberReceivesNoStompMessages() {
        ChatClient there = connect(b, null, ROOM);

        StepVerifier.create(a.node().matching(">", Codecs.bytes()).messages().map(message -> message.topic()))
                .then(() -> {
                    b.template().convertAndSend(ROOM, "private");
                    a.template().convertAndSend(ROOM, "private");
                    assertThat(List.of(there.next(), there.next())).containsOnly("private");
                    a.node().topic("orders", Codecs.utf8()).publish("public").block(Await.PATIENCE);
                })
                .expectNext("orders")
                .thenCancel()
                .verify(Await.PATIENCE);
    }

    @Test
    void malformedMessagesAndSessionsAreCountedAndSkipped() {
        ChatClient there = connect(b, null, ROOM);
        Topic<Bytes> topic = a.node().topic("grapevine.cache.spring.stomp", Codecs.bytes());
        Presence<Bytes, Bytes> sessions = a.node().presence("spring.stomp.sessions", Codecs.bytes(), Codecs.bytes());

        topic.publish(Bytes.wrap(new byte[] {2})).block(Await.PATIENCE);
        topic.publish(Bytes.wrap(new byte[] {1, 127, 0, 0, 0})).block(Await.PATIENCE);
        topic.publish(StompCodec.encode(new GenericMessage<>(new byte[0], Map.of()), "/user/nobody", null))
                .block(Await.PATIENCE);
        sessions.enter(Bytes.utf8("key"), Bytes.EMPTY).block(Await.PATIENCE);
        Await.until("all are counted", () -> b.count("unreadable") == 3 && b.count("failed") == 1);

        a.template().convertAndSend(ROOM, "hello");
        connect(a, "ann");
        assertThat(there.next()).isEqualTo("hello");
        b.awaitSessions("ann", 1);
    }
}
