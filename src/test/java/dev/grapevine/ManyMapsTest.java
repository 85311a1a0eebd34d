package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@Tag("ci")
class ManyMapsTest extends LoopbackNodes {

    @Test
    @Tag("full")
    void aMapForEachJobCostsNothingOnceItIsEmptyAndOutOfUse() {
        List<Grapevine> nodes = started(2);
        WeakReference<ReplicatedMap<String, String>> first = new WeakReference<>(job(nodes.get(0), 0));
        for (int i = 1; i < 3000; i++) {
            job(nodes.get(0), i);
        }
        for (int i = 0; i < 100 && first.get() != null; i++) {
            System.gc();
        }
        assertThat(first.get()).isNull();
        // Whoever opens it now is not held to the codec of those who are gone.
        assertThat(nodes.get(0).map("job-0", Codecs.byteArray()).snapshot()).isEmpty();
    }

    private static ReplicatedMap<String, String> job(Grapevine node, int number) {
        ReplicatedMap<String, String> map = node.map("job-" + number, Codecs.utf8());
        map.put("k", "v").block(PATIENCE);
        map.remove("k").block(PATIENCE);
        return map;
    }

    @Test
    void whoWatchesAnEmptyMapIsToldOfItsChangesThoughNobodyElseRefersToIt() throws InterruptedException {
        Grapevine node = node();
        node.start().block(PATIENCE);
        LinkedBlockingQueue<MapChange<String, String>> seen = new LinkedBlockingQueue<>();
        node.map("m", Codecs.utf8()).changes().subscribe(seen::add);
        for (String value : List.of("a", "b")) {
            System.gc();
            node.map("m", Codecs.utf8()).put("k", value).block(PATIENCE);
            assertThat(seen.poll(30, TimeUnit.SECONDS))
                    .extracting(MapChange::value)
                    .isEqualTo(value);
            System.gc();
            node.map("m", Codecs.utf8()).remove("k").block(PATIENCE);
            assertThat(seen.poll(30, TimeUnit.SECONDS))
                    .extracting(MapChange::isRemoval)
                    .isEqualTo(true);
        }
    }

    @Test
    void asManyMapsHoldSomethingAsPeersTakeAndOneThatIsEmptiedMakesRoom() {
        Grapevine node = keep(Grapevine.builder("test")
                .bind("127.0.0.1:0")
                .expectedMembers(1)
                .settings(settings -> settings.withAntiEntropy(stores -> stores.withMaxStores(2))));
        node.start().block(PATIENCE);
        ReplicatedMap<String, String> third = node.map("c", Codecs.utf8());
        node.map("a", Codecs.utf8()).put("k", "v").block(PATIENCE);
        node.map("b", Codecs.utf8()).put("k", "v").block(PATIENCE);
        for (Mono<Void> tooMany : List.of(
                third.put("k", "v"),
                third.put("k", "v", Replicas.to(1), PATIENCE),
                third.majorityOnly().put("k", "v"))) {
            assertThatThrownBy(() -> tooMany.block(PATIENCE))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("the limit of 2 non-empty maps");
        }
        node.map("a", Codecs.utf8()).put("k2", "v").block(PATIENCE);
        node.map("b", Codecs.utf8()).remove("k").block(PATIENCE);
        third.put("k", "v").block(PATIENCE);
        assertThat(third.snapshot()).isEqualTo(Map.of("k", "v"));
    }
}
