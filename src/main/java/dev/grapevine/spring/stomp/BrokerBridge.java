package dev.grapevine.spring.stomp;

import static org.springframework.messaging.simp.SimpMessageHeaderAccessor.ORIGINAL_DESTINATION;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.CodecException;
import dev.grapevine.codec.Codecs;
import dev.grapevine.internal.InternalNames;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.util.List;
import java.util.Set;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.user.UserDestinationResolver;
import org.springframework.messaging.simp.user.UserDestinationResult;
import org.springframework.messaging.support.MessageBuilder;
import reactor.core.publisher.Mono;

/**
 * Carries messages between the simple brokers of all instances. Each receiver resolves users itself, because the sender
 * does not list the sessions of an instance that is draining or was paused.
 */
record BrokerBridge(
        SimpleBrokerMessageHandler broker,
        UserDestinationResolver resolver,
        SessionDirectory directory,
        List<String> localPrefixes,
        StompSender sender,
        StompCounts counts) {

    static final String TOPIC = InternalNames.STOMP_TOPIC;

    /**
     * Subscribes to the broker's channels, and returns a {@code Mono} that starts the bridge. It never unsubscribes,
     * because a session that preserves message order counts a channel's handlers only once.
     */
    Mono<Void> connect(Grapevine node) {
        for (String prefix : localPrefixes) {
            boolean isRooted = prefix.startsWith("/")
                    || broker.getDestinationPrefixes().isEmpty()
                    || broker.getDestinationPrefixes().stream().anyMatch(prefix::startsWith);
            if (!isRooted || prefix.contains("*")) {
                throw new IllegalArgumentException(
                        "grapevine.stomp.local-prefixes must list the starts of destinations, without wildcards, such as /topic/clock, but has '"
                                + prefix + "'");
            }
        }
        Topic<Bytes> topic = node.topic(TOPIC, Codecs.bytes())
                .with(SubscriberOptions.defaults().withOwnMessages(false));
        broker.getClientInboundChannel().subscribe(message -> forward(message, true, topic));
        broker.getBrokerChannel().subscribe(message -> forward(message, false, topic));
        return Mono.fromRunnable(() -> {
            topic.deliveries().subscribe(this::receive); // unlike a handler, goes on while the node drains
            directory.start(node);
            node.ready().onErrorComplete().doOnTerminate(sender::release).subscribe();
        });
    }

    private void forward(Message<?> message, boolean isFromClient, Topic<Bytes> topic) {
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.wrap(message);
        String destination = headers.getDestination();
        boolean isResolvedCopy = !isFromClient && headers.containsNativeHeader(ORIGINAL_DESTINATION);
        if (headers.getMessageType() != SimpMessageType.MESSAGE || destination == null || isResolvedCopy) {
            return;
        }
        try {
            UserDestinationResult user = resolver.resolveDestination(message);
            String id = headers.getSessionId();
            String session = user != null && id != null && user.getSessionIds().equals(Set.of(id)) ? id : null;
            boolean isForOthers = broker.getDestinationPrefixes().isEmpty()
                    || broker.getDestinationPrefixes().stream().anyMatch(destination::startsWith)
                    || (user != null && (session == null || !directory.isLocal(session)));
            String subscribed = user == null ? destination : user.getSubscribeDestination();
            if (isForOthers && localPrefixes.stream().noneMatch(prefix -> isWithin(subscribed, prefix))) {
                sender.send(topic, StompCodec.encode(message, destination, session));
            }
        } catch (RuntimeException failure) { // must not keep the message from the local broker
            sender.refused(CodecException.redact(failure)); // a MessagingException prints its message
        }
    }

    /** Matches whole segments, so that {@code /room/1} does not include {@code /room/10}. */
    private static boolean isWithin(String destination, String prefix) {
        int end = prefix.length();
        return destination.startsWith(prefix)
                && (destination.length() == end
                        || !Character.isLetterOrDigit(prefix.charAt(end - 1))
                        || "/.".indexOf(destination.charAt(end)) >= 0);
    }

    void receive(Delivery<Bytes> delivery) {
        if (delivery instanceof dev.grapevine.topic.Message<Bytes> received) {
            Outcome failure = Outcome.UNREADABLE;
            try {
                Message<byte[]> message = StompCodec.decode(received.value());
                failure = Outcome.FAILED;
                deliver(message);
                counts.add(Outcome.RECEIVED, 1);
            } catch (RuntimeException cause) {
                counts.problem(
                        failure, 1, "A STOMP message of another instance was dropped", CodecException.redact(cause));
            }
        } else if (delivery instanceof Gap<Bytes> gap && gap.isOpenEnded()) {
            counts.problem(
                    Outcome.POSSIBLY_LOST, 1, "The last STOMP messages of an instance may be missing", gap.publisher());
        } else if (delivery instanceof Gap<Bytes> gap) {
            String kind = "STOMP messages were lost; raise grapevine.topics.backlog or grapevine.topics.retained";
            counts.problem(Outcome.LOST, gap.count(), kind, gap);
        }
    }

    /** Bypasses the channels, so nothing is forwarded again. The broker ignores destinations outside its prefixes. */
    private void deliver(Message<byte[]> message) {
        broker.handleMessage(message);
        UserDestinationResult user = resolver.resolveDestination(message);
        String session = SimpMessageHeaderAccessor.getSessionId(message.getHeaders());
        // Spring takes a session that it does not know for all of the user's sessions.
        if (user != null && (session == null || directory.isLocal(session))) {
            for (String target : user.getTargetDestinations()) {
                SimpMessageHeaderAccessor copy = SimpMessageHeaderAccessor.wrap(message);
                copy.setNativeHeader(ORIGINAL_DESTINATION, user.getSubscribeDestination());
                copy.setDestination(target);
                broker.handleMessage(MessageBuilder.createMessage(message.getPayload(), copy.getMessageHeaders()));
            }
        }
    }
}
