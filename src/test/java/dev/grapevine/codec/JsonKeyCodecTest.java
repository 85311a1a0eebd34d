package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.SortingCodec;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class JsonKeyCodecTest {

    record Point(int y, int x) {}

    record Plain(UUID id, Instant at, DayOfWeek day, BigDecimal price, Optional<Point> point, List<Plain> children) {}

    static final class Bean {
        public String name;
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Tags.class, name = "tags"))
    interface Filter {}

    record Tags(Set<String> tags) implements Filter {}

    record Natural(Set<Integer> numbers, Map<DayOfWeek, Integer> days, List<Integer> list) {}

    record Nested(List<Optional<Set<Set<Point>>>> groups) {}

    record Wrapper(@JsonValue Set<String> names) {}

    record Unwrapped(@JsonUnwrapped Natural natural) {}

    record Extensible(@JsonAnyGetter @JsonAnySetter Map<String, Integer> extra) {}

    record Tree(Set<Tree> children) {}

    record Annotated(
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Set<String> empty,
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME) Set<Point> points,
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME) Object set,
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME) Object map) {}

    private boolean reversed;

    @ParameterizedTest
    @ValueSource(classes = {String.class, long.class, byte[].class, Point[].class, Plain.class, Bean.class})
    void aFinalTypeWithoutMapsOrSetsHasOneEncoding(Class<?> type) {
        Codec<?> keys = JsonCodec.of(type).forKeys();

        assertThat(((SortingCodec) keys).unsorted()).isSameAs(keys).isSameAs(keys.forKeys());
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Object.class,
                Collection.class,
                List.class,
                JsonNode.class,
                Map.Entry.class,
                Tags[].class,
                Unwrapped.class
            })
    void anyOtherTypeHasOneKeyCodecOfTheSameName(Class<?> type) {
        Codec<?> codec = JsonCodec.of(type);
        Codec<?> keys = codec.forKeys();

        assertThat(keys).isNotSameAs(codec).isSameAs(codec.forKeys()).isSameAs(keys.forKeys());
        assertThat(((SortingCodec) keys).unsorted()).isNotSameAs(keys);
        assertThat(keys.name()).isEqualTo(codec.name());
    }

    @Test
    void comparableElementsAreInNaturalOrderAndListsKeepTheirs() {
        assertCanonical(
                Natural.class,
                () -> new Natural(set(10, 9), map(DayOfWeek.FRIDAY, DayOfWeek.MONDAY), List.of(2, 1)),
                "{'numbers':[9,10],'days':{'MONDAY':0,'FRIDAY':0},'list':[2,1]}");
    }

    @Test
    void otherElementsAreSortedByTheirEncodingAtAnyDepth() {
        assertCanonical(
                Nested.class,
                () -> new Nested(
                        List.of(Optional.of(set(Set.of(new Point(2, 0)), set(new Point(3, 0), new Point(1, 0)))))),
                "{'groups':[[[{'y':1,'x':0},{'y':3,'x':0}],[{'y':2,'x':0}]]]}");
        assertCanonical(Set.class, () -> set(1, "a"), "['a',1]");
        assertCanonical(Set.class, () -> set("a", null), "[null,'a']");
        assertCanonical(Map.class, () -> map(1, "a"), "{'1':0,'a':0}");
    }

    @Test
    void mapsAndSetsBehindAnnotationsAndInTreesAreSorted() {
        assertCanonical(Filter.class, () -> new Tags(set("b", "a")), "{'@type':'tags','tags':['a','b']}");
        assertCanonical(Wrapper.class, () -> new Wrapper(set("b", "a")), "['a','b']");
        assertCanonical(Extensible.class, () -> new Extensible(map("b", "a")), "{'a':0,'b':0}");
        assertCanonical(JsonNode.class, () -> JsonMapper.shared().valueToTree(map("b", "a")), "{'a':0,'b':0}");
    }

    @Test
    void anUntypedKeyHasTheSameBytesAsItsDecodedForm() {
        assertCanonical(Object.class, () -> List.of(new Point(1, 2), map(9, 10)), "[{'x':2,'y':1},{'10':0,'9':0}]");
    }

    @Test
    void numbersKeepTheirScaleAndTiesAreBrokenByEncoding() {
        Codec<Object> keys = JsonCodec.of(Object.class).forKeys();
        BigDecimal one = new BigDecimal("1.0");
        BigDecimal other = new BigDecimal("1.00");

        assertThat(keys.encode(set(one, other)).utf8())
                .isEqualTo(keys.encode(set(other, one)).utf8())
                .isEqualTo("[1.00,1.0]");
    }

    @Test
    void aKeyThatIsAlreadySortedKeepsItsBytes() {
        Codec<Annotated> codec = JsonCodec.of(Annotated.class);
        Annotated key = new Annotated(
                Set.of(), set(new Point(1, 0), new Point(2, 0)), new TreeSet<>(set(10, 9)), map("a", "b"));

        assertThat(codec.forKeys().encode(key).utf8())
                .isEqualTo(JsonMapper.shared().writeValueAsString(key));
    }

    @Test
    void deeplyNestedSetsDoNotTakeExponentialTime() {
        Tree leaf = new Tree(Set.of());
        Tree tree = leaf;
        for (int depth = 0; depth < 50; depth++) {
            tree = new Tree(set(tree, leaf));
        }
        Codec<Tree> keys = JsonCodec.of(Tree.class).forKeys();

        assertThat(keys.decode(keys.encode(tree))).isEqualTo(tree);
    }

    static final class Tagged {
        public Set<String> tags = Set.of();
    }

    @Test
    void aDecodedKeyKeepsItsStoredBytesUntilItIsChanged() {
        Codec<Tagged> keys = JsonCodec.of(Tagged.class).forKeys();
        Bytes stored = Bytes.utf8("{\"tags\":[\"a\"],\"removed\":1}");
        Tagged listed = keys.decode(stored);

        assertThat(keys.encode(listed)).isEqualTo(stored);
        listed.tags = Set.of("b");
        assertThat(keys.encode(listed).utf8()).isEqualTo("{\"tags\":[\"b\"]}");
    }

    record Scoped(Object scope, OffsetDateTime at) {}

    @Test
    void aKeyThatTheApplicationsMapperReadsWithLossKeepsItsOrder() {
        Scoped key = new Scoped(new Point(1, 2), OffsetDateTime.parse("2027-03-01T00:30:00+01:00"));
        Codec<Scoped> keys = JsonCodec.of(Scoped.class).forKeys();
        Bytes stored = Bytes.wrap(JsonMapper.shared().writeValueAsBytes(key));

        assertThat(keys.encode(key)).isEqualTo(stored);
        assertThat(keys.encode(keys.decode(stored))).isEqualTo(stored);
    }

    enum Level {
        @JsonAlias("WARN")
        WARNING
    }

    @Test
    void decodingAnAliasDoesNotChangeTheBytesOfAConstant() {
        Codec<Level> keys = JsonCodec.of(Level.class).forKeys();

        assertThat(keys.encode(keys.decode(Bytes.utf8("\"WARN\""))).utf8()).isEqualTo("\"WARNING\"");
    }

    /** Builds the key in both iteration orders. */
    private <T> void assertCanonical(Class<T> type, Supplier<T> factory, String expected) {
        Codec<T> values = JsonCodec.of(type);
        Codec<T> keys = values.forKeys();
        T one = factory.get();
        reversed = !reversed;
        T other = factory.get();

        assertThat(values.encode(one)).isNotEqualTo(values.encode(other));
        for (T key : List.of(one, other)) {
            Bytes canonical = keys.encode(key);
            assertThat(canonical.utf8()).isEqualTo(expected.replace('\'', '"'));
            assertThat(keys.encode(keys.decode(canonical))).isEqualTo(canonical);
            assertThat(keys.encode(keys.decode(values.encode(key)))).isEqualTo(canonical);
        }
    }

    private <E> Set<E> set(E first, E second) {
        return new LinkedHashSet<>(reversed ? Arrays.asList(second, first) : Arrays.asList(first, second));
    }

    private <K> Map<K, Integer> map(K first, K second) {
        Map<K, Integer> map = new LinkedHashMap<>();
        set(first, second).forEach(key -> map.put(key, 0));
        return map;
    }
}
