package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Instance 0 runs an old version, which cannot decode an order that ends with "new". */
@Tag("ci")
class KeyLookupTest {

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
    void anUndecodableMessageResetsOnlyTheClientsOfItsKeyInOrder() {
        newVersion(1, StreamCluster::keyOf);

        site.publish(orders(1), "ann:1", "bob:2", "ann:new", "bob:3", ":new", "ann:4");

        assertThat(ann.seen()).containsExactly("ann:1", RESET, "ann:4");
        assertThat(bob.seen()).containsExactly("bob:2", "bob:3");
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
    void anInstanceThatStopsDuringALookupResetsNoPage() {
        KeyedBrowserStream<String> next = newVersion(1, StreamCluster::keyOf);
        cluster.faults().latency(Duration.ofMillis(10), Duration.ZERO);
        cluster.scheduler()
                .schedulePeriodically(() -> orders(1).publish("eve:new").subscribe(), 0, 5, TimeUnit.MILLISECONDS);
        cluster.advance(Duration.ofMillis(100));
        orders(1).publish("ann:new").subscribe();
        cluster.advance(Duration.ofMillis(5));

        site.stop(0);
        site.connect(ann, next.select("ann"));
        site.connect(bob, next.select("bob"));

        assertThat(ann.seen()).containsExactly("ann:new");
        assertThat(bob.seen()).isEmpty();
    }

    @Test
    void anInstanceThatRefusesALookupBecauseItIsStoppingResetsNoPage() {
        newVersion(1, StreamCluster::keyOf);
        cluster.faults().latency(Duration.ofMillis(10), Duration.ZERO);
        Browser<String> eve = site.open(site.streams(0)
                .keyed(orders(0), order -> {
                    cluster.stop(0); // between the arrival of the message and its lookup
                    throw new IllegalArgumentException("unknown constant");
                })
                .select("eve"));

        site.publish(orders(1), "ann:1");

        assertThat(eve.isConnected()).isFalse();
        assertThat(eve.seen()).isEmpty();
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
    void theKeyIsFoundForAPublisherWithoutStreams() {
        newVersion(1, StreamCluster::keyOf);

        site.publish(orders(2), "ann:new");

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).isEmpty();
    }

    @Test
    void theKeyIsFoundForAMessageThatAnInstancePublishesWhileItStarts() {
        site.stop(1);
        cluster.restart(1);
        site.streams(1).stop();
        BrowserStreams starting = site.newStreams(1);
        KeyedBrowserStream<String> unused = starting.keyed(orders(1), StreamCluster::keyOf);
        starting.start();

        site.publish(orders(1), "ann:new");
        cluster.advance(LONG);

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).isEmpty();
    }

    @Test
    void anOldInstanceFindsTheKeysOfTheBufferThatItCopies() {
        newVersion(1, StreamCluster::keyOf);
        ann.disconnect();
        bob.disconnect();
        site.publish(orders(1), "ann:new", "bob:1");

        KeyedBrowserStream<String> rolledBack = oldVersion(2);
        site.connect(ann, rolledBack.select("ann"));
        site.connect(bob, rolledBack.select("bob"));

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).containsExactly("bob:1");
    }

    @Test
    void theKeyComesFromTheFunctionThatAgreesWithTheOldVersion() {
        newVersion(1, order -> "audit");
        newVersion(1, StreamCluster::keyOf);

        site.publish(orders(1), "bob:1", "ann:new");

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).containsExactly("bob:1");
    }

    @Test
    void allClientsAreResetIfTheNewVersionHasOtherKeys() {
        newVersion(1, order -> "user/" + StreamCluster.keyOf(order));

        site.publish(orders(1), "bob:1", "ann:new");

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).containsExactly("bob:1", RESET);
    }

    @Test
    void allClientsAreResetIfTheNewVersionRenamesOneKindOfKey() {
        newVersion(1, order -> order.substring(0, order.indexOf(':')).replace("room/", "channel/"));
        Browser<String> room = site.open(old.select("room/1"));

        site.publish(orders(1), "room/2:1");
        site.publish(
                orders(1),
                IntStream.range(0, 50).mapToObj(user -> "user/" + user + ":2").toArray(String[]::new));
        site.publish(orders(1), "bob:3", "room/1:new", "room/1:4");

        assertThat(room.seen()).containsExactly(RESET, "room/1:4");
    }

    @Test
    void manyKindsOfKeysThatTheNewVersionKeepsResetNoOtherClient() {
        newVersion(1, StreamCluster::keyOf);

        site.publish(
                orders(1),
                IntStream.range(1, 50)
                        .mapToObj(kind -> "k".repeat(kind) + "/1:1")
                        .toArray(String[]::new));
        site.publish(orders(1), "team/1:new", "ann:new");

        assertThat(ann.seen()).containsExactly(RESET);
        assertThat(bob.seen()).isEmpty();
    }

    @Test
    void allClientsAreResetIfTwoKeyFunctionsCannotBeToldApart() {
        newVersion(1, order -> "audit");
        newVersion(1, StreamCluster::keyOf);

        site.publish(orders(1), "ann:new");

        assertThat(List.of(ann.seen(), bob.seen())).containsOnly(List.of(RESET));
    }

    @Test
    void aFloodOfUndecodableMessagesWakesNoOtherClient() {
        newVersion(1, StreamCluster::keyOf);
        site.publish(orders(1), "eve:makes the publisher known");
        long before = site.wakeUps;

        site.publish(orders(1), flood("bob:last"));

        assertThat(bob.seen()).containsExactly("bob:last");
        assertThat(site.wakeUps - before).isEqualTo(1);
    }

    @Test
    void aSilentPeerDelaysAFloodOnceAndIsAskedAgainLater() {
        AtomicInteger requests = new AtomicInteger();
        site.streams(1).stop();
        cluster.await(
                cluster.node(1)
                        .service(KeyLookup.SERVICE, Codecs.byteArray(), Codecs.byteArray())
                        .serve(request -> Mono.<byte[]>never().doFirst(requests::incrementAndGet)),
                LONG);

        site.publish(orders(1), flood("bob:last"));
        cluster.advance(Duration.ofSeconds(2));

        assertThat(bob.seen()).containsExactly(RESET, "bob:last");
        assertThat(requests).hasValue(MessageDecoder.MAX_WAITING);

        cluster.advance(Duration.ofSeconds(5));
        site.publish(orders(1), "ann:new");
        assertThat(requests).hasValue(MessageDecoder.MAX_WAITING + 1);
    }

    private static String[] flood(String last) {
        return IntStream.rangeClosed(1, 2_000)
                .mapToObj(order -> order < 2_000 ? "user" + order + ":new" : last)
                .toArray(String[]::new);
    }
}
