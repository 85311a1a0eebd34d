package dev.grapevine.spring.web;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;

/** Simulated instances with browser streams on default settings. Each declares "news" and the keyed "notices" at startup. */
final class StreamCluster {
    static final Duration SOON = Duration.ofSeconds(1);
    static final Duration LONG = Duration.ofMinutes(2);

    final SimulatedCluster cluster;
    private final IntToLongFunction skewMillis;
    private final Map<Integer, BrowserStreams> streams = new HashMap<>();
    private final Map<Integer, KeyedBrowserStream<String>> notices = new HashMap<>();

    /** How often a client has been scheduled to read. */
    long wakeUps;

    StreamCluster(int members) {
        this(SimulatedCluster.builder().members(members).start(), node -> 0);
    }

    StreamCluster(SimulatedCluster cluster, IntToLongFunction skewMillis) {
        this.cluster = cluster;
        this.skewMillis = skewMillis;
        cluster.onStart((index, node) -> {
            BrowserStreams instance = newStreams(index, node);
            streams.put(index, instance);
            BrowserStream<String> unused = instance.of(node.topic("news", Codecs.utf8()));
            notices.put(index, instance.keyed(node.topic("notices", Codecs.utf8()), StreamCluster::keyOf));
            instance.start();
        });
        cluster.awaitMembership(LONG);
        cluster.advance(Duration.ofSeconds(10));
    }

    /** Returns further streams of an instance, which are not started. */
    BrowserStreams newStreams(int node) {
        return newStreams(node, cluster.node(node));
    }

    private BrowserStreams newStreams(int index, Grapevine node) {
        long offset = 1_800_000_000_000L + skewMillis.applyAsLong(index);
        return new BrowserStreams(
                node,
                GrapevineStreamsProperties.defaults(),
                new WallClock(cluster.scheduler(), offset, () -> wakeUps++),
                null);
    }

    BrowserStreams streams(int node) {
        return Objects.requireNonNull(streams.get(node));
    }

    Topic<String> topic(int node, String name) {
        return cluster.node(node).topic(name, Codecs.utf8());
    }

    BrowserStream<String> news(int node) {
        return streams(node).of(topic(node, "news"));
    }

    /** The key of a notice precedes its colon. */
    static @Nullable String keyOf(String notice) {
        return notice.startsWith(":") ? null : notice.substring(0, notice.indexOf(':'));
    }

    BrowserStream<String> select(int node, String... keys) {
        return Objects.requireNonNull(notices.get(node)).select(keys);
    }

    void notify(int node, String... values) {
        publish(topic(node, "notices"), values);
    }

    Browser<String> open(BrowserStream<String> stream) {
        Browser<String> browser = new Browser<>();
        connect(browser, stream);
        return browser;
    }

    <T> void connect(Browser<T> browser, BrowserStream<T> stream) {
        browser.connect(stream);
        cluster.advance(SOON);
    }

    void publish(int node, String... values) {
        publish(topic(node, "news"), values);
    }

    void publish(Topic<String> topic, String... values) {
        cluster.await(topic.publishAll(Flux.just(values)), LONG);
        cluster.advance(SOON);
    }

    /** Disconnect the instance's browsers first: a crashed process tells them nothing. */
    void crash(int node) {
        cluster.crash(node);
        streams(node).stop();
    }

    void stop(int node) {
        cluster.stop(node);
        cluster.advance(SOON);
    }

    void restart(int node) {
        cluster.restart(node);
        cluster.awaitMembership(LONG);
        cluster.await(cluster.node(node).ready(), LONG);
        cluster.advance(SOON);
    }
}
