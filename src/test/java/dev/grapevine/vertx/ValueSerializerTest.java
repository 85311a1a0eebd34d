package dev.grapevine.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ValueSerializerTest {

    private static final AtomicBoolean HAS_RUN_CODE = new AtomicBoolean();

    private final ValueSerializer serializer = new ValueSerializer(null);

    record Order(UUID id, List<BigDecimal> prices, DayOfWeek day) implements Serializable {}

    static class WithHook implements Serializable {
        private static final long serialVersionUID = 1;

        private Object readResolve() {
            HAS_RUN_CODE.set(true);
            return this;
        }
    }

    static final class Subclass extends WithHook {
        private static final long serialVersionUID = 1;
    }

    static final class WithInitializer {
        static {
            HAS_RUN_CODE.set(true);
        }

        private WithInitializer() {}
    }

    static Stream<Object> values() {
        return Stream.of(
                "",
                new byte[] {1, 2},
                Buffer.buffer("text"),
                JsonObject.of("a", JsonArray.of(1, null)),
                JsonArray.of("a"),
                'c',
                new long[] {1, 2},
                Instant.ofEpochSecond(7),
                ZonedDateTime.parse("2020-01-01T00:00+01:00[Europe/Paris]"),
                new HashMap<>(Map.of("a", Set.of(1, 2))),
                new TreeMap<>(Map.of("a", Map.of(1, 2))),
                Collections.unmodifiableList(Arrays.asList("a", "b")),
                new Order(new UUID(1, 2), List.of(BigDecimal.TEN), DayOfWeek.MONDAY));
    }

    @ParameterizedTest
    @MethodSource("values")
    void plainDataComesBackEqual(Object value) {
        assertThat(serializer.deserialize(serializer.serialize(value))).isEqualTo(value);
    }

    @Test
    void equalJsonKeysHaveEqualBytes() {
        assertThat(serializer.serializeKey(new JsonObject("{\"a\":null,\"b\":[{\"x\":1,\"y\":2}]}")))
                .isEqualTo(serializer.serializeKey(new JsonObject("{\"b\":[{\"y\":2,\"x\":1}],\"a\":null}")));
    }

    @Test
    void aClassWithDeserializationCodeIsRefusedByTheWriterAndByReaders() throws IOException {
        for (Object value : List.of(new WithHook(), new Subclass(), new PriorityQueue<>())) {
            String refusal = value.getClass().getName() + " is not plain data";
            Bytes fromPeer = unchecked(List.of(value));

            assertThatThrownBy(() -> serializer.serialize(value))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(refusal);
            assertThatThrownBy(() -> serializer.deserialize(fromPeer)).hasMessageContaining(refusal);
        }
        assertThat(HAS_RUN_CODE).isFalse();
    }

    @Test
    void theApplicationsFilterAllowsAndRejectsClasses() throws Exception {
        ObjectInputFilter filter = ObjectInputFilter.Config.createFilter("java.util.PriorityQueue;!java.util.UUID");

        assertThat(read(new PriorityQueue<>(), filter)).isInstanceOf(PriorityQueue.class);
        assertThatThrownBy(() -> read(new UUID(1, 2), filter)).hasMessageContaining("REJECTED");
    }

    @Test
    void aClassThatIsNotClusterSerializableIsNotInitialized() {
        String name = ValueSerializerTest.class.getName() + "$WithInitializer";
        Buffer entry =
                Buffer.buffer().appendByte((byte) 4).appendInt(name.length()).appendString(name);

        assertThatThrownBy(() -> serializer.deserialize(Bytes.wrap(entry.getBytes())))
                .hasMessageContaining(ClassCastException.class.getName());
        assertThat(HAS_RUN_CODE).isFalse();
    }

    @Test
    void theErrorOfAMalformedEntryDoesNotQuoteIt() {
        byte[] entry = serializer.serialize(new JsonObject().put("a", true)).toArray();
        entry[entry.length - 2] = 'X';

        assertThatThrownBy(() -> serializer.deserialize(Bytes.wrap(entry)))
                .hasMessageContaining("DecodeException")
                .satisfies(error -> assertThat(Throwables.getStackTrace(error)).doesNotContain("truX"));
    }

    @Test
    void malformedOversizedAndDeeplyNestedEntriesAreErrors() throws IOException {
        Object nested = new HashSet<>();
        for (int i = 0; i < 30; i++) {
            nested = new ArrayList<>(List.of(nested));
        }
        byte[] hugeArray = unchecked(new long[0]).toArray();
        ByteBuffer.wrap(hugeArray).putInt(hugeArray.length - Integer.BYTES, Integer.MAX_VALUE);

        for (Bytes entry : List.of(Bytes.EMPTY, Bytes.utf8("text"), Bytes.wrap(hugeArray), unchecked(nested))) {
            assertThatThrownBy(() -> serializer.deserialize(entry))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageStartingWith("Cannot deserialize a map entry");
        }
    }

    private static Object read(Object value, ObjectInputFilter application) throws Exception {
        byte[] entry = unchecked(value).toArray();
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(entry, 1, entry.length))) {
            in.setObjectInputFilter(new PlainDataFilter(application, entry.length));
            return in.readObject();
        }
    }

    /** Serializes as a peer with a more lenient filter does. */
    private static Bytes unchecked(Object value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(5);
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(value);
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    @Test
    @Tag("ci")
    void mutatedEntriesAreReadOrRejected() {
        Mutations.of(serializer::deserialize)
                .rejectedBy(IllegalStateException.class, "Cannot deserialize a map entry")
                .overhead(1 << 20)
                .verify(values().map(serializer::serialize));
    }

    private record Entity(int id, int cents) implements Serializable {
        @Override
        public boolean equals(Object other) {
            return other instanceof Entity entity && entity.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    @Test
    void aConditionalWriteComparesTheStateOfAnEntityAndTheContentOfAContainer() {
        ValueSerializer values = new ValueSerializer(null);
        Bytes entity = values.serialize(new Entity(7, 1));

        assertThat(values.matches(entity, new Entity(7, 1))).isTrue();
        assertThat(values.matches(entity, new Entity(7, 2))).isFalse();
        assertThat(values.matches(values.serialize(JsonObject.of("a", 1, "b", 2)), JsonObject.of("b", 2, "a", 1)))
                .isTrue();
        assertThat(values.matches(values.serialize(List.of(1)), new ArrayList<>(List.of(1))))
                .isTrue();
    }
}
