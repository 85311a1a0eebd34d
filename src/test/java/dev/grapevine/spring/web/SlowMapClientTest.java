package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamEvent.Kind.SYNCED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;

/** The client requests one event at a time, as Spring MVC does. A snapshot takes it four heartbeats. */
class SlowMapClientTest {

    private final StreamCluster site = new StreamCluster(1);
    private final List<StreamEvent.Kind> kinds = new ArrayList<>();
    private final BaseSubscriber<StreamEvent.Kind> client = new BaseSubscriber<>() {
        @Override
        protected void hookOnSubscribe(Subscription subscription) {}

        @Override
        protected void hookOnNext(StreamEvent.Kind kind) {
            kinds.add(kind);
        }
    };

    @Test
    void aClientThatKeepsReadingReceivesTheWholeSnapshot() {
        map("a").resume(null).map(StreamEvent::kind).subscribe(client);

        read(90);

        assertThat(kinds).containsOnlyOnce(SYNCED);
        assertThat(client.isDisposed()).isFalse();
    }

    @Test
    void aMapWaitsWhileItsClientReadsAnotherStreamOfTheConnection() {
        site.streams(0)
                .merge(map("a"), map("b"))
                .resume(null)
                .map(MergedStream.Event::kind)
                .subscribe(client);

        read(150);

        assertThat(kinds).filteredOn(SYNCED::equals).hasSize(2);
        assertThat(client.isDisposed()).isFalse();
    }

    @Test
    void aClientThatStopsReadingIsDisconnectedAfterTwoHeartbeats() {
        map("a").resume(null).map(StreamEvent::kind).subscribe(client);
        read(40);

        site.cluster.advance(Duration.ofSeconds(15));
        assertThat(client.isDisposed()).isFalse();
        site.cluster.advance(Duration.ofSeconds(15));
        assertThat(client.isDisposed()).isTrue();
    }

    private BrowserStream<MapEntry<String, String>> map(String name) {
        ReplicatedMap<String, String> map = site.cluster.node(0).map(name, Codecs.utf8());
        site.cluster.await(
                Flux.range(0, 60).flatMap(key -> map.put("k" + key, "v")).then(), LONG);
        return site.streams(0).of(map).named(name);
    }

    private void read(int events) {
        for (int i = 0; i < events; i++) {
            client.request(1);
            site.cluster.advance(Duration.ofSeconds(1));
        }
    }
}
