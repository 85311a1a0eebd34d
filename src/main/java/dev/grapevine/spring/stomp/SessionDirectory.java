package dev.grapevine.spring.stomp;

import static org.springframework.messaging.simp.SimpMessageHeaderAccessor.CONNECT_MESSAGE_HEADER;
import static org.springframework.messaging.simp.SimpMessageHeaderAccessor.HEART_BEAT_HEADER;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MemberId;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.PresenceChange;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import java.security.Principal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.simp.user.DestinationUserNameProvider;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.messaging.support.ChannelInterceptor;
import org.springframework.messaging.support.InterceptableChannel;
import org.springframework.web.socket.messaging.AbstractSubProtocolEvent;
import org.springframework.web.socket.messaging.SessionConnectedEvent;
import org.springframework.web.socket.messaging.SessionDisconnectEvent;
import org.springframework.web.socket.messaging.SessionSubscribeEvent;

/**
 * Indexes the sessions of all instances by user, and shares each local one as an entry of a presence. It follows the
 * session events itself, because no listener can be ordered after Spring's registry. The application's listeners can
 * delay or abort those events, so the inbound channel decides how long a session lives.
 */
final class SessionDirectory implements ApplicationListener<AbstractSubProtocolEvent>, Ordered {

    /** Clients choose their subscriptions, so one session must not fill the cluster's state budget. */
    private static final int MAX_SHARED_CHARS = 16_384;

    /** A session's subscriptions: the destinations by subscription id. */
    record Subscriptions(Map<String, String> destinations) {
        static final Subscriptions NONE = new Subscriptions(Map.of());
    }

    final SimpUserRegistry local;
    private final StompCounts counts;
    private final Map<String, String> namesByLocalSession = new ConcurrentHashMap<>();
    private final Map<String, Map<String, Subscriptions>> users = new ConcurrentHashMap<>();
    private volatile @Nullable Presence<Bytes, Bytes> presence;

    SessionDirectory(@Qualifier("userRegistry") SimpUserRegistry local, StompCounts counts) {
        this.local = local;
        this.counts = counts;
    }

    /** Runs ahead of the application's interceptors, which may refuse a DISCONNECT. */
    void watch(InterceptableChannel inbound) {
        inbound.addInterceptor(0, new ChannelInterceptor() {
            @Override
            public Message<?> preSend(Message<?> message, MessageChannel channel) {
                SimpMessageType type = SimpMessageHeaderAccessor.getMessageType(message.getHeaders());
                String session = String.valueOf(SimpMessageHeaderAccessor.getSessionId(message.getHeaders()));
                if (type == SimpMessageType.CONNECT) {
                    namesByLocalSession.putIfAbsent(session, "");
                } else if (type == SimpMessageType.DISCONNECT
                        && !message.getHeaders().containsKey(HEART_BEAT_HEADER)) {
                    share(session, null); // the socket has closed; a client's own frame has that header
                }
                return message;
            }
        });
    }

    /** Shares the sessions until the node stops. After a restart, those of the previous run are forgotten. */
    synchronized void start(Grapevine node) {
        users.clear();
        presence = node.presence("spring.stomp.sessions", Codecs.bytes(), Codecs.bytes());
        MemberId self = node.self().id();
        presence.changes().filter(change -> !change.at().equals(self)).subscribe(this::apply);
    }

    Set<String> users() {
        return users.keySet();
    }

    /** Returns the user's sessions by id. */
    Map<String, Subscriptions> sessions(String user) {
        return users.getOrDefault(user, Map.of());
    }

    Map<String, String> destinations(String user, String session) {
        return sessions(user).getOrDefault(session, Subscriptions.NONE).destinations();
    }

    /** Every session counts as local while the adapter backs off. */
    boolean isLocal(String session) {
        return presence == null || namesByLocalSession.containsKey(session);
    }

    @Override
    public int getOrder() {
        return local instanceof Ordered ordered ? ordered.getOrder() : LOWEST_PRECEDENCE;
    }

    @Override
    public synchronized void onApplicationEvent(AbstractSubProtocolEvent event) {
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.wrap(event.getMessage());
        String session = String.valueOf(headers.getSessionId());
        // The event may arrive after the close. One that an application publishes itself follows no CONNECT.
        boolean isOpen = namesByLocalSession.containsKey(session) || headers.getHeader(CONNECT_MESSAGE_HEADER) == null;
        if (event instanceof SessionConnectedEvent && isOpen) {
            Principal who = event.getUser();
            String name = who instanceof DestinationUserNameProvider named ? named.getDestinationUserName() : null;
            namesByLocalSession.put(session, name != null ? name : who != null ? who.getName() : "");
        }
        var subscriptions = new HashMap<>(destinations(namesByLocalSession.getOrDefault(session, ""), session));
        String destination = event instanceof SessionSubscribeEvent ? headers.getDestination() : null;
        if (headers.getSubscriptionId() != null) {
            subscriptions.compute(headers.getSubscriptionId(), (id, old) -> destination);
        }
        share(session, event instanceof SessionDisconnectEvent ? null : subscriptions);
    }

    /** Lists a local session unless it is a guest's. Null ends it. */
    private synchronized void share(String session, @Nullable Map<String, String> subscriptions) {
        String user = subscriptions == null ? namesByLocalSession.remove(session) : namesByLocalSession.get(session);
        if (user == null || user.isEmpty()) {
            return;
        }
        update(user, session, subscriptions);
        if (presence != null) {
            Bytes key = StompCodec.texts(List.of(user, session));
            var write = subscriptions == null ? presence.leave(key) : presence.enter(key, encode(subscriptions));
            write.subscribe(null, this::notListed);
        }
    }

    private Bytes encode(Map<String, String> subscriptions) {
        List<String> pairs = new ArrayList<>();
        int chars = 0;
        for (Map.Entry<String, String> each : subscriptions.entrySet()) {
            chars += each.getKey().length() + each.getValue().length();
            if (chars > MAX_SHARED_CHARS) {
                notListed("its subscriptions exceed " + MAX_SHARED_CHARS + " characters");
                break;
            }
            pairs.addAll(List.of(each.getKey(), each.getValue()));
        }
        return StompCodec.join(List.of(StompCodec.texts(pairs)));
    }

    private void notListed(Object cause) {
        counts.problem(Outcome.NOT_LISTED, 1, "Other instances list a STOMP session incorrectly", cause);
    }

    private synchronized void apply(PresenceChange<Bytes, Bytes> change) {
        try {
            List<Bytes> key = StompCodec.split(change.key(), 2);
            Map<String, String> subscriptions = new HashMap<>();
            if (change.value() != null) {
                StompCodec.readPairs(StompCodec.split(change.value(), 1).get(0), subscriptions::put);
            }
            String user = key.get(0).utf8();
            if (!user.equals(namesByLocalSession.get(key.get(1).utf8()))) { // a SockJS client may reuse its id here
                update(user, key.get(1).utf8(), change.isGone() ? null : subscriptions);
            }
        } catch (IllegalArgumentException malformed) {
            counts.problem(Outcome.UNREADABLE, 1, "A STOMP session of another instance cannot be read", malformed);
        }
    }

    private void update(String user, String session, @Nullable Map<String, String> subscriptions) {
        users.compute(user, (name, known) -> {
            Map<String, Subscriptions> sessions = known == null ? new ConcurrentHashMap<>() : known;
            sessions.compute(session, (id, old) -> subscriptions == null ? null : new Subscriptions(subscriptions));
            return sessions.isEmpty() ? null : sessions;
        });
    }
}
