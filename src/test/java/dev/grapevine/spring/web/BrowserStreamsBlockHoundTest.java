package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.BlockingCalls;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.http.codec.ServerSentEvent;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

class BrowserStreamsBlockHoundTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void topicsKeyedStreamsAndMapsMakeNoBlockingCall() {
        Scheduler threads = Schedulers.newParallel("browser-streams", 2, true);
        try (LoopbackCluster cluster = LoopbackCluster.start(1)) {
            Grapevine node = cluster.node(0);
            BrowserStreams streams = new BrowserStreams(node, GrapevineStreamsProperties.defaults(), threads, null);
            Topic<String> topic = node.topic("news", Codecs.utf8());
            ReplicatedMap<String, String> map = node.map("flags", Codecs.utf8());
            MergedStream page = streams.merge(
                    streams.of(topic).named("all"),
                    streams.keyed(topic, text -> text).select("a").named("own"),
                    streams.of(map).filter(entry -> true).named("flags"),
                    streams.ofKey(map, "key").named("flag"),
                    streams.ofPrefix(map, "k").named("part"));
            streams.start();
            String cursor = page.cursor().subscribeOn(threads).block(PATIENCE);
            Mono.when(topic.publish("a"), map.put("key", "value")).block(PATIENCE);

            Flux<String> names = Flux.defer(() -> page.events(cursor))
                    .subscribeOn(threads)
                    .mapNotNull(ServerSentEvent::event)
                    .filter(name -> name.matches("all|own|flags|flag|part"))
                    .take(5);

            assertThat(Flux.range(0, 20).flatMap(client -> names).count().block(PATIENCE))
                    .isEqualTo(100);
            streams.stop();
        } finally {
            threads.dispose();
        }
        assertThat(BlockingCalls.seenOn("browser-streams")).isEmpty();
    }
}
