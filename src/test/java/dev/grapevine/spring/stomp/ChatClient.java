package dev.grapevine.spring.stomp;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Await;
import dev.grapevine.bytes.Bytes;
import java.lang.reflect.Type;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.simp.stomp.StompFrameHandler;
import org.springframework.messaging.simp.stomp.StompHeaders;
import org.springframework.messaging.simp.stomp.StompSession;
import org.springframework.messaging.simp.stomp.StompSessionHandlerAdapter;
import org.springframework.messaging.simp.user.UserDestinationResolver;
import org.springframework.messaging.simp.user.UserDestinationResult;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.web.socket.WebSocketExtension;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketHttpHeaders;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.client.standard.StandardWebSocketClient;
import org.springframework.web.socket.handler.WebSocketHandlerDecorator;
import org.springframework.web.socket.messaging.WebSocketStompClient;

/** A STOMP client over WebSocket, which collects the frames of all its subscriptions in one queue. */
@NullMarked
final class ChatClient implements StompFrameHandler, AutoCloseable {

    record Frame(StompHeaders headers, Bytes body) {}

    /** Raises the container's limit of 8 KiB for each frame. */
    private static final class LargeFrames extends StandardWebSocketClient {
        @Override
        protected CompletableFuture<WebSocketSession> executeInternal(
                WebSocketHandler handler,
                HttpHeaders headers,
                URI uri,
                List<String> protocols,
                List<WebSocketExtension> extensions,
                Map<String, Object> attributes) {
            WebSocketHandler raising = new WebSocketHandlerDecorator(handler) {
                @Override
                public void afterConnectionEstablished(WebSocketSession session) throws Exception {
                    session.setTextMessageSizeLimit(64 << 10);
                    super.afterConnectionEstablished(session);
                }
            };
            return super.executeInternal(raising, headers, uri, protocols, extensions, attributes);
        }
    }

    private final BlockingQueue<Frame> frames = new LinkedBlockingQueue<>();
    private final StompInstance instance;
    private final StompSession session;
    private final String id;

    ChatClient(StompInstance instance, @Nullable String user) {
        this.instance = instance;
        WebSocketHttpHeaders handshake = new WebSocketHttpHeaders();
        if (user != null) {
            handshake.add("user", user);
        }
        session = new WebSocketStompClient(new LargeFrames())
                .connectAsync(
                        "ws://127.0.0.1:" + instance.port() + "/chat", handshake, new StompSessionHandlerAdapter() {})
                .orTimeout(Await.PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
        id = instance.context().getBean(StompInstance.Chat.class).newSessions.remove();
    }

    /** Returns the id by which the server knows this session. */
    String id() {
        return id;
    }

    StompSession.Subscription subscribe(String destination) {
        return subscribe(destination, new StompHeaders());
    }

    /** Subscribes, and waits until the broker knows, since the simple broker sends no receipts. */
    StompSession.Subscription subscribe(String destination, StompHeaders frame) {
        frame.setDestination(destination);
        StompSession.Subscription subscription = session.subscribe(frame, this);
        SimpMessageHeaderAccessor probe = SimpMessageHeaderAccessor.create(SimpMessageType.SUBSCRIBE);
        probe.setSessionId(id);
        probe.setDestination(destination);
        UserDestinationResult user = instance.context()
                .getBean(UserDestinationResolver.class)
                .resolveDestination(MessageBuilder.createMessage("", probe.toMessageHeaders()));
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setDestination(
                user == null
                        ? destination
                        : user.getTargetDestinations().iterator().next());
        Await.until("subscribed to " + destination, () -> instance.broker()
                .getSubscriptionRegistry()
                .findSubscriptions(MessageBuilder.createMessage("", headers.getMessageHeaders()))
                .getOrDefault(id, List.of())
                .contains(subscription.getSubscriptionId()));
        return subscription;
    }

    void send(String destination, String text) {
        StompHeaders headers = new StompHeaders();
        headers.setDestination(destination);
        send(headers, text.getBytes(UTF_8));
    }

    void send(StompHeaders headers, byte[] body) {
        session.send(headers, body);
    }

    Frame nextFrame() {
        try {
            return Objects.requireNonNull(frames.poll(Await.PATIENCE.toSeconds(), TimeUnit.SECONDS), "no frame");
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    String next() {
        return nextFrame().body().utf8();
    }

    /** Returns the texts that precede the text "end". */
    List<String> untilEnd() {
        List<String> texts = new ArrayList<>();
        for (String text = next(); !text.equals("end"); text = next()) {
            texts.add(text);
        }
        return texts;
    }

    @Override
    public Type getPayloadType(StompHeaders headers) {
        return byte[].class;
    }

    @Override
    public void handleFrame(StompHeaders headers, @Nullable Object payload) {
        frames.add(new Frame(headers, payload == null ? Bytes.EMPTY : Bytes.wrap((byte[]) payload)));
    }

    @Override
    public void close() {
        if (session.isConnected()) {
            session.disconnect();
        }
    }
}
