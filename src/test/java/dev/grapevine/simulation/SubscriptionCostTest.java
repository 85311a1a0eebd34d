package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;

/** Member 0 publishes to a topic per user, and member 1 subscribes. */
@Tag("ci")
class SubscriptionCostTest {

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int USERS = 500;

    private final SimulatedCluster cluster = start();

    @ParameterizedTest
    @EnumSource(Start.class)
    void eachUsersPatternGetsItsOwnMessagesAndThenItsOwnGap(Start start) {
        publishToAll("old");
        List<List<String>> received = new ArrayList<>();
        for (int user = 0; user < USERS; user++) {
            List<String> own = new ArrayList<>();
            received.add(own);
            cluster.node(1)
                    .matching(user % 2 == 0 ? "user." + user + ".>" : "*." + user + ".*", Codecs.utf8())
                    .with(SubscriberOptions.defaults().withStart(start))
                    .deliveries()
                    .subscribe(each -> own.add(
                            each instanceof Message<String> message
                                    ? message.topic() + "=" + message.value()
                                    : ((Gap<String>) each).topic() + " from " + ((Gap<String>) each).from()));
        }
        cluster.advance(Duration.ofSeconds(1));
        publishToAll("new");
        cluster.advance(Duration.ofSeconds(5));

        cluster.crash(0);
        cluster.advance(Duration.ofSeconds(10));

        for (int user = 0; user < USERS; user++) {
            String name = inbox(user).name();
            List<String> all = List.of(name + "=old", name + "=new", name + " from 3");
            assertThat(received.get(user)).isEqualTo(start == Start.RETAINED ? all : all.subList(1, 3));
        }
    }

    @Test
    void replaysThatAreQueuedForARequestAreNotAdvancedByEveryTick() {
        publishToAll("old");
        List<Message<String>> received = new ArrayList<>();
        for (int user = 0; user < USERS; user++) {
            cluster.node(1)
                    .matching("user." + user + ".>", Codecs.utf8())
                    .with(SubscriberOptions.defaults().withStart(Start.RETAINED))
                    .messages()
                    .subscribe(received::add);
        }
        for (int sample = 0; sample < 4; sample++) {
            cluster.advance(Duration.ofMillis(150));
            assertThat(received).hasSizeLessThan(USERS);
            assertThat(replaysPerTick()).isLessThan(200);
        }
        assertThat(cluster.runUntil(() -> received.size() == USERS, PATIENCE)).isTrue();

        cluster.grow(3);
        for (int sample = 0; sample < 4; sample++) {
            cluster.advance(Duration.ofMillis(100));
            assertThat(replaysPerTick()).isLessThan(200);
        }
    }

    private long replaysPerTick() {
        return ObjectGraph.sizes(cluster.node(1)).get("ReplayManager.behind");
    }

    private static SimulatedCluster start() {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(2)
                .encoding(false)
                .latency(Duration.ofMillis(20), Duration.ZERO)
                .start();
        cluster.awaitMembership(PATIENCE);
        cluster.advance(Duration.ofSeconds(10));
        return cluster;
    }

    private Topic<String> inbox(int user) {
        return cluster.node(0).topic("user." + user + ".inbox", Codecs.utf8());
    }

    private void publishToAll(String value) {
        cluster.await(
                Flux.range(0, USERS).flatMap(user -> inbox(user).publish(value)).then(), PATIENCE);
        cluster.advance(Duration.ofMillis(200));
    }
}
