package dev.grapevine.request;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A request finds its responder without any pause, however registrations, joins and real links race. */
@Tag("ci")
@Tag("real-time")
class ResponderVisibilityTest {

    private static final int FRESH_MEMBERS = TestScale.size(5, 50);

    private final LoopbackCluster cluster = LoopbackCluster.start(2);
    private final List<Grapevine> joiners = new ArrayList<>();

    @AfterEach
    void stop() {
        stopJoiners();
        cluster.close();
    }

    @Test
    void aRequestRightAfterServeFindsTheResponder() {
        for (int round = 0; round < TestScale.size(50, 500); round++) {
            Grapevine responder = cluster.node(round % 2);
            Grapevine caller = cluster.node(1 - round % 2);
            Serving serving = serve(responder).block(PATIENCE);
            assertThat(request(caller).block(PATIENCE)).isEqualTo(id(responder));
            serving.drain().block(PATIENCE);
        }
    }

    @Test
    void aRequestOfANewMemberRightAfterReadyFindsTheResponder() {
        Grapevine responder = cluster.node(1); // not the seed
        serve(responder).block(PATIENCE);
        for (int round = 0; round < FRESH_MEMBERS; round++) {
            Grapevine caller = joiner();
            assertThat(ready(caller).then(request(caller)).block(PATIENCE)).isEqualTo(id(responder));
            stopJoiners();
        }
    }

    @Test
    void aNewMemberThatServesRightAfterReadyIsFound() {
        for (int round = 0; round < FRESH_MEMBERS; round++) {
            Grapevine responder = joiner();
            Mono<String> reply = ready(responder).then(serve(responder)).then(request(cluster.node(1)));
            assertThat(reply.block(PATIENCE)).isEqualTo(id(responder));
            stopJoiners();
        }
    }

    @Test
    void aNewMemberThatServesBeforeItsStartIsFoundRightAfterReady() {
        for (int round = 0; round < FRESH_MEMBERS; round++) {
            Grapevine responder = joiner();
            Mono<String> reply = serve(responder).then(ready(responder)).then(request(cluster.node(1)));
            assertThat(reply.block(PATIENCE)).isEqualTo(id(responder));
            stopJoiners();
        }
    }

    @Test
    void aCallerAndAResponderThatJoinAtTheSameTimeFindEachOther() {
        for (int round = 0; round < FRESH_MEMBERS; round++) {
            Grapevine responder = joiner();
            Grapevine caller = joiner();
            Mono<Void> both = Mono.when(ready(responder).then(serve(responder)), ready(caller));
            assertThat(both.then(request(caller)).block(PATIENCE)).isEqualTo(id(responder));
            stopJoiners();
        }
    }

    private Grapevine joiner() {
        Grapevine seed = cluster.node(0);
        Grapevine node = Grapevine.builder(seed.cluster())
                .bind("127.0.0.1:0")
                .seeds(seed.self().address().toString())
                .build();
        joiners.add(node);
        return node;
    }

    private void stopJoiners() {
        Flux.fromIterable(joiners).flatMap(Grapevine::stop).blockLast(PATIENCE);
        joiners.clear();
    }

    private static Mono<Void> ready(Grapevine node) {
        return node.start().then(node.ready());
    }

    private static Mono<Serving> serve(Grapevine node) {
        return service(node).serve(request -> Mono.just(id(node)));
    }

    private static Mono<String> request(Grapevine node) {
        return service(node).request("who");
    }

    private static RequestService<String, String> service(Grapevine node) {
        return node.service("identity", Codecs.utf8(), Codecs.utf8());
    }

    private static String id(Grapevine node) {
        return node.self().id().toString();
    }
}
