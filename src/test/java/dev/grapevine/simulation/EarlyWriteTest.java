package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A member writes before its start, while another one runs. */
@NullMarked
class EarlyWriteTest {

    private final SimulatedSite site = new SimulatedSite(1, 2);
    private final Grapevine running = site.start(0);
    private final Grapevine starting = site.build(1, builder -> builder.seeds("node-0"));

    static Stream<Named<MapOptions<String>>> options() {
        MapOptions<String> defaults = MapOptions.defaults();
        return Stream.of(
                Named.of("plain", defaults),
                Named.of("expiring", defaults.withTimeToLive(Duration.ofHours(1))),
                Named.of("limited", defaults.withMaxEntries(100)));
    }

    @ParameterizedTest
    @MethodSource("options")
    void anEarlyWriteReplacesEarlierWritesAndLosesToLaterOnes(MapOptions<String> options) {
        Function<Grapevine, ReplicatedMap<String, String>> map =
                node -> node.map("m", Codecs.utf8(), Codecs.utf8(), options);
        map.apply(running)
                .putAll(Map.of("a", "old", "b", "old", "c", "old", "d", "old", "e", "old"))
                .subscribe();
        site.advance(1_000);
        map.apply(starting).put("a", "early").subscribe();
        map.apply(starting).putAll(Map.of("b", "early", "c", "early")).subscribe();
        map.apply(starting).remove("d").subscribe();
        map.apply(starting).remove("e").subscribe();
        site.advance(1_000);
        map.apply(running).putAll(Map.of("a", "new", "b", "new", "d", "new")).subscribe();
        site.advance(1_000);

        site.start(starting);
        site.advance(5_000);

        for (Grapevine node : new Grapevine[] {running, starting}) {
            assertThat(map.apply(node).snapshot()).isEqualTo(Map.of("a", "new", "b", "new", "c", "early", "d", "new"));
        }
    }

    @Test
    void aWriteAfterTheStartHasItsOwnTime() {
        starting.map("m", Codecs.utf8()).put("a", "early").subscribe();
        site.advance(1_000);
        running.map("m", Codecs.utf8()).put("b", "old").subscribe();
        site.advance(1_000);

        starting.bind().then(starting.map("m", Codecs.utf8()).put("b", "new")).subscribe();
        site.advance(1_000);
        site.start(starting);
        site.advance(5_000);

        assertThat(running.map("m", Codecs.utf8()).snapshot()).isEqualTo(Map.of("a", "early", "b", "new"));
    }
}
