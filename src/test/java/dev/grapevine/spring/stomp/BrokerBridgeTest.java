package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Priority;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.support.ExecutorSubscribableChannel;
import org.springframework.web.socket.messaging.DefaultSimpUserRegistry;

@NullMarked
class BrokerBridgeTest {

    @Test
    void gapsAreCountedByWhatIsKnownOfThem() {
        StompCounts counts = new StompCounts();
        ExecutorSubscribableChannel channel = new ExecutorSubscribableChannel();
        BrokerBridge bridge = new BrokerBridge(
                new SimpleBrokerMessageHandler(channel, channel, channel, List.of()),
                message -> null,
                new SessionDirectory(new DefaultSimpUserRegistry(), counts),
                List.of(),
                new StompSender(counts),
                counts);
        Origin publisher = new Origin(new MemberId(1, 1), 1);

        bridge.receive(new Gap<>(BrokerBridge.TOPIC, publisher, Priority.NORMAL, 3, 9, Gap.Reason.OVERFLOW));
        bridge.receive(new Gap<>(BrokerBridge.TOPIC, publisher, Priority.NORMAL, 10, 9, Gap.Reason.LOST));

        assertThat(counts.get(Outcome.LOST)).isEqualTo(7);
        assertThat(counts.get(Outcome.POSSIBLY_LOST)).isOne();
    }
}
