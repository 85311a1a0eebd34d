package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonShapes;
import dev.grapevine.codec.JsonShapes.Shape;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.web.BrowserStreams;
import dev.grapevine.spring.web.GrapevineStreamsProperties;
import dev.grapevine.spring.web.MapEntry;
import dev.grapevine.spring.web.StreamEvent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.core.ParameterizedTypeReference;
import reactor.core.publisher.Mono;
import tools.jackson.databind.json.JsonMapper;

/** Sends values of random types through every feature that uses JSON. Each arrives whole, or every write of it fails. */
@NullMarked
@Tag("ci")
class JsonPathsTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int SHAPES = 15;

    @Test
    void aValueArrivesAsItWasWrittenOrTheCallFails() {
        GrapevineJson json = new GrapevineJson(JsonMapper.shared());
        Seeds.run("JsonPathsTest", 1, TestScale.seeds(8, 200), seed -> {
            SimulatedCluster cluster =
                    SimulatedCluster.builder().members(2).seed(seed).start();
            cluster.awaitMembership(LIMIT);
            BrowserStreams streams = new BrowserStreams(
                    cluster.node(1), GrapevineStreamsProperties.defaults(), cluster.scheduler(), null);
            streams.start();
            JsonShapes shapes = new JsonShapes(new Random(seed));
            for (int index = 0; index < SHAPES; index++) {
                Shape shape = shapes.next();
                Codec<Object> codec = json.codec(
                        ParameterizedTypeReference.forType(shape.type().getType()));
                new Paths(cluster, streams, "shape-" + index, shape, codec).check();
            }
        });
    }

    private record Paths(
            SimulatedCluster cluster, BrowserStreams streams, String name, Shape shape, Codec<Object> codec) {

        void check() {
            Map<String, Object> arrived = new TreeMap<>();
            SharedType event = new SharedType(name, shape.type(), codec);
            subscribe(cluster.node(1), event, arrived);
            Object value = shape.values().get();
            Grapevine sender = cluster.node(0);
            List<Mono<?>> writes = List.of(
                    sender.map(name, codec).put("k", value),
                    sender.atomicMap(name + "-atomic", codec).put("k", value),
                    sender.topic(name, codec).publish(value),
                    sender.service(name, codec, codec).request(value).doOnNext(reply -> arrived.put("reply", reply)),
                    sender.queue(name, codec).enqueue(value),
                    Mono.defer(() -> sender.topic(name + "-events", Codecs.bytes())
                            .publish(event.write(value).encode())));

            if (!shape.isCarried()) {
                assertThat(writes).allSatisfy(write -> assertThatThrownBy(() -> cluster.await(write, LIMIT))
                        .as("%s", shape.type())
                        .hasStackTraceContaining(JsonShapes.class.getName() + "$Lost"));
                cluster.advance(Duration.ofSeconds(1));
                assertThat(arrived).isEmpty();
                return;
            }
            writes.forEach(write -> cluster.await(write, LIMIT));
            cluster.advance(Duration.ofSeconds(1));
            arrived.put(
                    "map",
                    Objects.requireNonNull(cluster.node(1).map(name, codec).get("k")));
            arrived.put("atomic map", swapped());

            assertThat(arrived).as("%s", shape.type()).hasSize(9).allSatisfy((path, read) -> assertThat(read)
                    .as(path)
                    .isEqualTo(value));
            checkAsKey(value);
        }

        private void subscribe(Grapevine receiver, SharedType event, Map<String, Object> arrived) {
            receiver.topic(name, codec).messages().subscribe(message -> arrived.put("topic", message.value()));
            receiver.topic(name + "-events", Codecs.bytes())
                    .messages()
                    .subscribe(message -> arrived.put("event", event.read(EventFrame.decode(message.value()))));
            streams.of(receiver.topic(name, codec))
                    .resume(null)
                    .mapNotNull(StreamEvent::value)
                    .subscribe(read -> arrived.put("topic stream", read));
            streams.of(receiver.map(name, codec))
                    .resume(null)
                    .mapNotNull(StreamEvent::value)
                    .mapNotNull(MapEntry::value)
                    .subscribe(read -> arrived.put("map stream", read));
            cluster.await(
                    Mono.when(
                            receiver.service(name, codec, codec).serve(request -> Mono.just(request.value())
                                    .doOnNext(read -> arrived.put("request", read))),
                            receiver.queue(name, codec)
                                    .work(job -> Mono.fromRunnable(() -> arrived.put("job", job.value())))),
                    LIMIT);
            cluster.advance(Duration.ofSeconds(5));
        }

        /** Returns the stored value, which must match itself and no other. */
        private Object swapped() {
            AtomicMap<String, Object> map = cluster.node(1).atomicMap(name + "-atomic", codec);
            Object read = Objects.requireNonNull(cluster.await(map.get("k"), LIMIT));
            Object other = shape.values().get();
            assertThat(cluster.await(map.compareAndSet("k", other, other), LIMIT))
                    .as("%s and %s", read, other)
                    .isEqualTo(other.equals(read));
            assertThat(cluster.await(map.compareAndSet("k", read, other), LIMIT))
                    .isTrue();
            assertThat(cluster.await(map.update("k", same -> same), LIMIT)).isEqualTo(other);
            return read;
        }

        private void checkAsKey(Object key) {
            cluster.await(
                    cluster.node(0).map(name + "-keys", codec, Codecs.utf8()).put(key, "v"), LIMIT);
            cluster.advance(Duration.ofSeconds(1));
            ReplicatedMap<Object, String> map = cluster.node(1).map(name + "-keys", codec, Codecs.utf8());
            Set<Object> listed = map.snapshot().keySet();

            assertThat(map.get(key)).isEqualTo("v");
            assertThat(listed)
                    .as("%s", key)
                    .singleElement()
                    .extracting(map::get)
                    .isEqualTo("v");
            cluster.await(map.removeAll(listed), LIMIT);
            assertThat(map.size()).isZero();
        }
    }
}
