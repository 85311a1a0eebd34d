package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** What a map and a topic do with null, whatever their codec makes of it. */
class NullValuesTest {

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(1).start();
    private final Grapevine node = cluster.node(0);

    /** Writes null as text, and "nothing" as no bytes at all. */
    private static final class Careless implements Codec<Object> {

        @Override
        public String name() {
            return "careless";
        }

        @Override
        public Bytes encode(Object value) {
            return "nothing".equals(value) ? null : Bytes.utf8(String.valueOf(value));
        }

        @Override
        public Object decode(Bytes read) {
            return read.utf8();
        }
    }

    static Stream<Codec<?>> codecs() {
        return Stream.of(
                Codecs.utf8(), Codecs.bytes(), Codecs.byteArray(), JsonCodec.of(Integer.class), new Careless());
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void nullAsKeyValueOrMessageFailsTheCallAndTellsOfRemove(Codec<?> codec) {
        ReplicatedMap<String, ?> values = node.map("values", codec);
        ReplicatedMap<?, String> keys = node.map("keys", codec, Codecs.utf8());

        refused(values.put("tea", null), "map 'values'");
        refused(keys.put(null, "tea"), "map 'keys'");
        refused(keys.remove(null), "map 'keys'");
        refused(node.topic("prices", codec).publish(null), "topic 'prices'");
        assertThatNullPointerException().isThrownBy(() -> keys.get(null)).withMessageContaining("map 'keys'");
        assertThat(values.snapshot()).isEmpty();
        assertThat(keys.snapshot()).isEmpty();
    }

    private static void refused(Mono<Void> call, String where) {
        StepVerifier.create(call)
                .expectErrorSatisfies(error -> assertThat(error)
                        .isInstanceOf(NullPointerException.class)
                        .hasMessageContainingAll("null", where)
                        .matches(npe -> npe.getMessage().contains("remove(key)") == where.startsWith("map")))
                .verify(Duration.ofSeconds(5));
    }

    @Test
    void aNameThatWasCutInTheMiddleOfACharacterIsRefused() {
        String cut = "room \uD83D";
        assertThatThrownBy(() -> node.topic(cut, Codecs.utf8())).hasMessageContaining("unpaired surrogate");
        assertThatThrownBy(() -> node.map(cut, Codecs.utf8(), Codecs.utf8()))
                .hasMessageContaining("unpaired surrogate");
        assertThat(node.topic("room \uD83D\uDE00", Codecs.utf8()).name()).hasSize(7);
    }

    @Test
    void aCodecThatGivesNoBytesFailsTheCallAndRemovesNothing() {
        ReplicatedMap<String, Object> prices = node.map("prices", new Careless());
        prices.put("tea", "250").subscribe();
        cluster.advance(Duration.ofMillis(100));

        StepVerifier.create(prices.put("tea", "nothing"))
                .expectErrorSatisfies(error -> assertThat(error)
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("careless of map 'prices'"))
                .verify(Duration.ofSeconds(5));
        cluster.advance(Duration.ofMillis(100));
        assertThat(prices.get("tea")).isEqualTo("250");
    }
}
