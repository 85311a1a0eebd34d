package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static dev.grapevine.spring.web.StreamEvent.Kind.SNAPSHOT;
import static dev.grapevine.spring.web.StreamEvent.Kind.SYNCED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Instance 0 runs an old version, which cannot decode an order that ends with "new". */
@Tag("ci")
class UndecodableMessageTest {

    private static final Codec<String> OLD_VERSION = new Codec<>() {
        @Override
        public String name() {
            return "old";
        }

        @Override
        public Bytes encode(String value) {
            return Bytes.utf8(value);
        }

        @Override
        public String decode(Bytes bytes) {
            if (bytes.utf8().endsWith("new")) {
                throw new IllegalArgumentException("unknown constant");
            }
            return bytes.utf8();
        }
    };

    private final StreamCluster site = new StreamCluster(3);
    private final SimulatedCluster cluster = site.cluster;
    private final KeyedBrowserStream<String> old = oldVersion(0);
    private final Browser<String> ann = site.open(old.select("ann"));
    private final Browser<String> bob = site.open(old.select("bob"));

    private KeyedBrowserStream<String> oldVersion(int node) {
        return site.streams(node).keyed(orders(node).withCodec(OLD_VERSION), StreamCluster::keyOf);
    }

    private KeyedBrowserStream<String> newVersion(int node, Function<String, @Nullable String> keyOf) {
        KeyedBrowserStream<String> stream = site.streams(node).keyed(orders(node), keyOf);
        cluster.advance(SOON);
        return stream;
    }

    private Topic<String> orders(int node) {
        return site.topic(node, "orders");
    }

    @Test
    void anUndecodableMessageResetsTheClientsOfAllKeysInOrder() {
        newVersion(1, StreamCluster::keyOf);

        site.publish(orders(1), "ann:1", "bob:2", "ann:new", "bob:3", "ann:4");

        assertThat(ann.seen()).containsExactly("ann:1", RESET, "ann:4");
        assertThat(bob.seen()).containsExactly("bob:2", RESET, "bob:3");
    }

    @Test
    void aMapsStreamNeitherEndsAtAnUnreadableEntryNorRemovesIt() {
        ReplicatedMap<String, String> written = cluster.node(1).map("m", Codecs.utf8());
        written.putAll(Map.of("a", "1", "b", "new")).subscribe();
        cluster.advance(SOON);
        Browser<MapEntry<String, String>> page = new Browser<>();
        site.connect(page, site.streams(0).of(cluster.node(0).map("m", OLD_VERSION)));

        written.put("a", "new").then(written.put("c", "2")).subscribe();
        cluster.advance(SOON);

        assertThat(page.seen()).containsExactly(SNAPSHOT, new MapEntry<>("a", "1"), SYNCED, new MapEntry<>("c", "2"));
    }

    @Test
    void aPageThatResumesOnANewInstanceReceivesWhatTheOldOneCouldNotDecode() {
        newVersion(1, StreamCluster::keyOf);
        ann.disconnect();
        site.publish(orders(1), "ann:new");
        site.stop(1);

        site.connect(ann, newVersion(2, StreamCluster::keyOf).select("ann"));

        assertThat(ann.seen()).containsExactly("ann:new");
    }

    @Test
    void furtherGapsWithinFiveSecondsShareOneTrailingReset() {
        newVersion(1, StreamCluster::keyOf);

        site.publish(orders(1), "ann:new", "ann:1", "ann:new", "ann:2");
        site.publish(orders(1), "ann:new");
        assertThat(ann.seen()).containsExactly(RESET, "ann:1", "ann:2");

        cluster.advance(Duration.ofSeconds(4));
        assertThat(ann.seen()).containsExactly(RESET, "ann:1", "ann:2", RESET);

        cluster.advance(LONG);
        site.connect(ann, old.select("ann"));
        assertThat(ann.seen()).hasSize(4);
    }

    @Test
    void aPageThatReconnectsBeforeItsTrailingResetReceivesItOnceFromTheNextInstance() {
        KeyedBrowserStream<String> next = newVersion(1, StreamCluster::keyOf);
        site.publish(orders(1), "ann:new", "ann:1", "ann:new", "ann:2");
        ann.disconnect();
        ann.events.clear();
        site.publish(orders(1), "ann:3");

        site.connect(ann, next.select("ann"));
        site.connect(ann, next.select("ann"));

        assertThat(ann.seen()).containsExactly(RESET, "ann:3");
    }

    @Test
    void anUndecodableMessageInACopiedBufferResetsThePagesThatResumeBeforeIt() {
        newVersion(1, StreamCluster::keyOf);
        ann.disconnect();
        bob.disconnect();
        site.publish(orders(1), "ann:new", "bob:1");

        KeyedBrowserStream<String> rolledBack = oldVersion(2);
        site.connect(ann, rolledBack.select("ann"));
        site.connect(bob, rolledBack.select("bob"));

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).containsExactly(RESET, "bob:1");
    }

    @Test
    void aPageIsResetIfTheNewVersionRenamesAKeyThatNoEarlierMessageHad() {
        newVersion(1, order -> order.substring(0, order.indexOf(':')).replace("room/", "channel/"));
        Browser<String> room = site.open(old.select("room/1"));

        site.publish(orders(1), "bob:1", "room/1:new", "room/1:2");

        assertThat(room.seen()).containsExactly(RESET, "room/1:2");
    }

    @Test
    void aBurstOfUndecodableMessagesDelaysNoOtherAndCausesOneReset() {
        site.publish(
                orders(1),
                IntStream.rangeClosed(1, 2_000)
                        .mapToObj(order -> order < 2_000 ? "user" + order + ":new" : "bob:last")
                        .toArray(String[]::new));
        assertThat(bob.seen()).containsExactly(RESET, "bob:last");

        cluster.advance(LONG);
        assertThat(bob.seen()).containsExactly(RESET, "bob:last");
    }
}
