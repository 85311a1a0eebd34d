package dev.grapevine.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The topic meters of member 0, to which member 1 publishes. */
class ClusterTopicMetersTest {

    private static final Duration DEADLINE = Duration.ofMinutes(1);

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final List<MicrometerObserver> observers = List.of(new MicrometerObserver(), new MicrometerObserver());
    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).observers(observers::get).start();

    @BeforeEach
    void join() {
        observers.get(0).bindTo(registry);
        cluster.awaitMembership(DEADLINE);
        cluster.advance(Duration.ofSeconds(5));
    }

    @Test
    void theMessagesThatAMemberHasMutedAreNeitherDeliveredNorLost() {
        publish(100);
        double untilMuted = count("orders.eu", "delivered");
        assertThat(untilMuted).isPositive();

        publish(100);
        assertThat(count("orders.eu", "delivered")).isEqualTo(untilMuted);

        orders(0).messages().subscribe();
        publish(10);
        assertThat(count("orders.eu", "delivered")).isEqualTo(untilMuted + 10);
        assertThat(count("orders.eu", "lost")).isZero();
    }

    @Test
    void whatAPatternSubscriberMissesIsCountedUnderThePattern() {
        cluster.node(0)
                .matching("orders.*", Codecs.utf8())
                .with(SubscriberOptions.defaults().withBuffer(2, Overflow.DROP_OLDEST))
                .messages()
                .concatMap(message -> Mono.never())
                .subscribe();
        publish(1); // alone, because a batch can overflow the buffer before the subscriber has taken a message
        publish(9);

        assertThat(count("orders.eu", "delivered")).isEqualTo(10);
        assertThat(count("orders.eu", "missed")).isZero();
        assertThat(count("orders.*", "missed")).isEqualTo(10 - 1 - 2);
    }

    @Test
    void anUndecodableMessageIsRejectedRatherThanMissed() {
        cluster.node(0).topic("orders.eu", new Numbers()).messages().subscribe();
        publish(3);

        assertThat(count("orders.eu", "missed")).isZero();
        assertThat(registry.get("grapevine.rejected")
                        .tag("reason", "undecodable")
                        .functionCounter()
                        .count())
                .isEqualTo(3);
    }

    /** Cannot decode what {@link #publish} sends. */
    private static final class Numbers implements Codec<Integer> {
        @Override
        public String name() {
            return "numbers";
        }

        @Override
        public Bytes encode(Integer value) {
            return Codecs.utf8().encode(value.toString());
        }

        @Override
        public Integer decode(Bytes bytes) {
            return Integer.valueOf(Codecs.utf8().decode(bytes));
        }
    }

    private void publish(int messages) {
        cluster.await(
                Flux.range(0, messages)
                        .concatMap(i -> orders(1).publish("x".repeat(100)))
                        .then(),
                DEADLINE);
        cluster.advance(Duration.ofSeconds(5));
    }

    private Topic<String> orders(int member) {
        return cluster.node(member).topic("orders.eu", Codecs.utf8());
    }

    private double count(String topic, String outcome) {
        return registry.get("grapevine.messages")
                .tags("topic", topic, "outcome", outcome)
                .functionCounter()
                .count();
    }
}
