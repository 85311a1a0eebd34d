package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A codec's exception often quotes the payload, which must not start a log line of its own. */
@NullMarked
class DecodingLogTest {

    private static final String PAYLOAD = "1\nERROR forged";

    private static final Codec<Integer> NUMBERS = new Codec<>() {
        @Override
        public String name() {
            return "numbers";
        }

        @Override
        public Bytes encode(Integer value) {
            return Bytes.utf8(value.toString());
        }

        @Override
        public Integer decode(Bytes bytes) {
            return Integer.valueOf(new String(Codecs.byteArray().decode(bytes), StandardCharsets.UTF_8));
        }
    };

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();
    private final Grapevine writer = cluster.node(0);
    private final Grapevine reader = cluster.node(1);

    @BeforeEach
    void join() {
        cluster.awaitMembership(Duration.ofSeconds(10));
    }

    @Test
    void anUndecodableMessageIsLoggedOnOneLine() {
        reader.topic("t", NUMBERS).messages().subscribe();
        writer.topic("t", Codecs.utf8()).publish(PAYLOAD).subscribe();

        assertThat(LogLines.of(
                        "dev.grapevine.runtime.topic.TopicChannel", () -> cluster.advance(Duration.ofSeconds(2))))
                .singleElement()
                .asString()
                .contains("1?ERROR forged");
    }

    @Test
    void anUndecodableEntryIsLoggedOnOneLine() {
        writer.map("m", Codecs.utf8()).put("k", PAYLOAD).subscribe();
        cluster.advance(Duration.ofSeconds(2));

        assertThat(LogLines.of("dev.grapevine.runtime.store.ValueDecoder", () -> reader.map("m", NUMBERS)
                        .snapshot()))
                .singleElement()
                .asString()
                .contains("1?ERROR forged");
    }
}
