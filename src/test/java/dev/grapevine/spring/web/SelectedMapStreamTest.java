package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.SNAPSHOT;
import static dev.grapevine.spring.web.StreamEvent.Kind.SYNCED;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@NullMarked
class SelectedMapStreamTest {

    private final StreamCluster site = new StreamCluster(1);
    private final ReplicatedMap<String, String> map = site.cluster.node(0).map("carts", Codecs.utf8());

    private void write(Mono<Void> write) {
        site.cluster.await(write, LONG);
        site.cluster.advance(SOON);
    }

    private StepVerifier.Step<Object> connect(BrowserStream<?> stream) {
        write(map.putAll(Map.of("ann/1", "a", "ann/2", "b", "anna/1", "c")));
        return StepVerifier.create(stream.resume(null)
                        .<Object>map(event -> Objects.requireNonNullElse(event.value(), event.kind())))
                .then(() -> site.cluster.advance(SOON));
    }

    @Test
    void aClientOfAKeyReceivesOnlyThatKey() {
        connect(site.streams(0).ofKey(map, "ann/1"))
                .expectNext(SNAPSHOT, new MapEntry<>("ann/1", "a"), SYNCED)
                .then(() ->
                        write(map.put("ann/10", "d").then(map.remove("ann/2")).then(map.remove("ann/1"))))
                .expectNext(new MapEntry<>("ann/1", null))
                .then(site.streams(0)::stop)
                .expectComplete()
                .verify(LONG);
    }

    @Test
    void aClientOfAPrefixLearnsOfNoOtherKeyEvenIfItsFilterAcceptsRemovals() {
        connect(site.streams(0).ofPrefix(map, "ann/").filter(entry -> !"b".equals(entry.value())))
                .expectNext(SNAPSHOT, new MapEntry<>("ann/1", "a"), SYNCED)
                .then(() -> write(map.remove("anna/1").then(map.put("ann/3", "d"))))
                .expectNext(new MapEntry<>("ann/3", "d"))
                .then(site.streams(0)::stop)
                .expectComplete()
                .verify(LONG);
    }
}
