package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.MessageDeliveryException;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.support.ExecutorSubscribableChannel;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.web.socket.messaging.DefaultSimpUserRegistry;

@NullMarked
class BrokerBridgeTest {

    private final StompCounts counts = new StompCounts();
    private final ExecutorSubscribableChannel channel = new ExecutorSubscribableChannel();
    private final BrokerBridge bridge = new BrokerBridge(
            new SimpleBrokerMessageHandler(channel, channel, channel, List.of()),
            message -> {
                throw new MessageDeliveryException(new GenericMessage<>("4111-1111"));
            },
            new SessionDirectory(new DefaultSimpUserRegistry(), counts),
            List.of(),
            new StompSender(counts),
            counts);
    private final Origin publisher = new Origin(new MemberId(1, 1), 1);

    @Test
    void theWarningAboutADroppedMessageDoesNotQuoteIt() {
        Bytes encoded = StompCodec.encode(new GenericMessage<>(new byte[0]), "/topic/cards", null);

        String log = LogLines.all(
                () -> bridge.receive(new Message<>(BrokerBridge.TOPIC, publisher, Priority.NORMAL, 1, encoded)));

        assertThat(log).contains("was dropped", "MessageDeliveryException").doesNotContain("4111-1111");
    }

    @Test
    void gapsAreCountedByWhatIsKnownOfThem() {
        bridge.receive(new Gap<>(BrokerBridge.TOPIC, publisher, Priority.NORMAL, 3, 9, Gap.Reason.OVERFLOW));
        bridge.receive(new Gap<>(BrokerBridge.TOPIC, publisher, Priority.NORMAL, 10, 9, Gap.Reason.LOST));

        assertThat(counts.get(Outcome.LOST)).isEqualTo(7);
        assertThat(counts.get(Outcome.POSSIBLY_LOST)).isOne();
    }
}
