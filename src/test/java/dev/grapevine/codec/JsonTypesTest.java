package dev.grapevine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.bytes.Bytes;
import java.math.BigDecimal;
import java.time.Clock;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** A type comes back whole, or fails at its first write. */
@NullMarked
@SuppressWarnings({"UnusedVariable", "UnusedMethod", "EffectivelyPrivate"}) // read by Jackson
class JsonTypesTest {

    static final class CustomerId {
        private final long id;

        CustomerId(long id) {
            this.id = id;
        }
    }

    static class Payout {
        private long cents = 1;

        Payout cents(long value) {
            cents = value;
            return this;
        }
    }

    static class CheckedPayout extends Payout {
        public boolean isValid() {
            return true;
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    sealed interface Command {}

    static final class Pay extends Payout implements Command {}

    record Ping() implements Command {}

    record Order(List<CustomerId> customers) {}

    record Flat(@JsonUnwrapped Payout payout) {}

    record Sparse(
            @JsonInclude(JsonInclude.Include.NON_EMPTY) Payout payout) {}

    record Typed(Command command) {}

    static Stream<List<Object>> withoutWrittenState() {
        return Stream.of(
                List.of(new CustomerId(7), CustomerId.class),
                List.of(new Payout().cents(5), Payout.class),
                List.of(new CheckedPayout().cents(5), CheckedPayout.class),
                List.of(new Order(List.of(new CustomerId(7))), CustomerId.class),
                List.of(new Flat(new Payout().cents(5)), Payout.class),
                List.of(new Sparse(new Payout().cents(5)), Payout.class),
                List.of(new Typed((Pay) new Pay().cents(5)), Pay.class),
                List.of(new ArrayList<>(List.of(new CustomerId(7))), CustomerId.class));
    }

    @ParameterizedTest
    @MethodSource("withoutWrittenState")
    void stateOfWhichNothingIsWrittenIsRefusedInValuesAndKeys(List<Object> example) {
        Object value = example.get(0);

        assertThat(List.of(codecOf(value), codecOf(value).forKeys()))
                .allSatisfy(codec -> assertThatThrownBy(() -> codec.encode(value))
                        .hasMessageContaining(((Class<?>) example.get(1)).getName())
                        .hasMessageContaining("Make it a record"));
    }

    static class Marker {
        static int instances;
        private final String kind = "marker";
        private transient int cached;

        @JsonIgnore
        private Object context = new Object();
    }

    @Test
    void aTypeWithoutStateIsWritten() {
        assertThat(List.of(new Ping(), new Marker(), new Typed(new Ping())))
                .allSatisfy(value -> assertThat(copy(value)).hasSameClassAs(value));
    }

    static final class Unconstructable {
        private final int count;

        private Unconstructable(int one, int other) {
            count = one + other;
        }

        public int getCount() {
            return count;
        }
    }

    record Basket(List<Unconstructable> lines) {}

    @Test
    void aClassThatCannotBeReadFailsWheneverItOccurs() {
        Codec<Basket> baskets = JsonCodec.of(Basket.class);

        for (int round = 0; round < 2; round++) {
            assertThat(baskets.decode(baskets.encode(new Basket(List.of()))).lines())
                    .isEmpty();
            assertThatThrownBy(() -> baskets.encode(new Basket(List.of(new Unconstructable(1, 2)))))
                    .isInstanceOf(CodecException.class)
                    .hasMessageContaining("Make " + Unconstructable.class.getName() + " a record");
        }
    }

    @Test
    void aKeyThatCannotBeReadKeepsItsBytes() {
        assertThat(JsonCodec.of(Unconstructable.class)
                        .forKeys()
                        .encode(new Unconstructable(1, 2))
                        .utf8())
                .isEqualTo("{\"count\":3}");
    }

    record Balances(Map<CustomerId, Long> byCustomer) {}

    @Test
    void aNestedKeyThatCannotBeReadIsRefused() {
        assertThatThrownBy(() -> copy(new Balances(Map.of(new CustomerId(7), 1L))))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("give " + CustomerId.class.getName() + " a @JsonValue");
    }

    /** As Lombok's {@code @Value} with a forced default constructor. */
    static final class Frozen {
        private final DayOfWeek day;
        private final List<String> tags = new ArrayList<>();

        Frozen() {
            this(DayOfWeek.MONDAY);
        }

        Frozen(DayOfWeek day) {
            this.day = day;
        }

        public DayOfWeek getDay() {
            return day;
        }

        public List<String> getTags() {
            return tags;
        }
    }

    @Test
    void finalFieldsAreRestoredAndNeverReplacedByTheirDefaults() {
        Frozen frozen = new Frozen(DayOfWeek.FRIDAY);
        frozen.getTags().add("new");

        assertThat(copy(frozen)).usingRecursiveComparison().isEqualTo(frozen);
        assertThatThrownBy(() -> JsonCodec.of(Frozen.class).decode(Bytes.utf8("{\"day\":\"HOLIDAY\"}")))
                .isInstanceOf(JacksonException.class);
    }

    static final class Derived {
        private final int count;
        private final CustomerId doubled;
        private final Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

        @JsonCreator
        Derived(int count) {
            this.count = count;
            this.doubled = new CustomerId(2L * count);
        }

        public int getCount() {
            return count;
        }

        public CustomerId getDoubled() {
            return doubled;
        }

        public CustomerId getComputed() {
            return new CustomerId(count);
        }

        public Set<String> getNames() {
            return names;
        }
    }

    @Test
    void derivedStateIsNotRefusedAndAFinalCollectionKeepsItsComparator() {
        Derived derived = new Derived(2);
        derived.getNames().add("Ann");

        assertThat(copy(derived).getDoubled().id).isEqualTo(4);
        assertThat(copy(derived).getNames().contains("ANN")).isTrue();
        assertThat(codecOf(derived).decode(Bytes.utf8("{\"names\":null}")).getNames())
                .isEmpty();
    }

    static final class Hidden {
        public final String name;
        private final int rank;

        @JsonCreator
        Hidden(String name, int rank) {
            this.name = name;
            this.rank = rank;
        }
    }

    @Test
    void anArgumentOfTheConstructorThatIsNotWrittenIsRefused() {
        assertThatThrownBy(() -> copy(new Hidden("ann", 7)))
                .hasMessageContaining("'rank' of " + Hidden.class.getName());
    }

    static final class Partial {
        public String name = "ann";
        private int rank;
        private int score;
        private @Nullable String label;
        private final StringBuilder buffer = new StringBuilder();

        public int rank() {
            return rank;
        }

        public void setScore(int value) {
            score = value;
        }

        public StringBuilder buffer() {
            return buffer;
        }

        public String label() {
            if (label == null) {
                label = "user " + name;
            }
            return label;
        }
    }

    @Test
    void anUnwrittenFieldWithAnAccessorOrSetterIsRefusedUnlessItIsDerived() {
        Partial ranked = new Partial();
        ranked.rank = 7;
        Partial scored = new Partial();
        scored.setScore(7);
        Partial cached = new Partial();
        String label = cached.label();

        assertThatThrownBy(() -> copy(ranked)).hasMessageContaining("'rank' of " + Partial.class.getName());
        assertThatThrownBy(() -> copy(scored)).hasMessageContaining("'score' of " + Partial.class.getName());
        assertThat(copy(cached).label()).isEqualTo(label);
    }

    enum Ticket {
        NEW,
        REOPENED;

        @Override
        public String toString() {
            return "Open";
        }
    }

    @Test
    void aConstantThatIsWrittenLikeAnotherIsRefused() {
        assertThat(copy(Ticket.NEW)).isEqualTo(Ticket.NEW);
        assertThatThrownBy(() -> copy(Ticket.REOPENED))
                .hasMessageContaining(Ticket.class.getName())
                .hasMessageContaining("@JsonProperty");
    }

    @Test
    void anUntypedNumberKeepsEveryDigit() {
        List<Object> numbers =
                new ArrayList<>(List.of(new BigDecimal("12345678901234567.10"), 0.1 + 0.2, -0.0, 1e300, 7));

        assertThat(copy(numbers)).isEqualTo(numbers);
    }

    static final class Priced {
        private final Map<Ping, Integer> table = Map.of();
        public int count;

        public Map<Ping, Integer> getTable() {
            return table;
        }
    }

    @Test
    void aFinalFieldOfATypeThatJacksonCannotReadLeavesTheValueReadable() {
        assertThat(JsonCodec.of(Priced.class).decode(Bytes.utf8("{\"count\":3,\"table\":{}}")).count)
                .isEqualTo(3);
    }

    static final class Settings {
        public @Nullable String currency = "EUR";
        public boolean active = true;
        public List<String> roles = List.of("user");
        public Map<String, @Nullable String> notes = new HashMap<>();
        private @Nullable List<String> unset;

        public @Nullable List<String> getUnset() {
            return unset;
        }

        public void setUnset(List<String> values) {
            unset = List.copyOf(values);
        }
    }

    record Blank(String text, List<String> lines) {}

    @ParameterizedTest
    @EnumSource(names = {"NON_NULL", "NON_EMPTY", "NON_DEFAULT"})
    void aPropertyIsOmittedOnlyIfTheReaderRestoresIt(JsonInclude.Include inclusion) {
        JsonMapper mapper = JsonMapper.builder()
                .changeDefaultPropertyInclusion(any -> JsonInclude.Value.construct(inclusion, inclusion))
                .build();
        Settings settings = new Settings();
        settings.currency = null;
        settings.active = false;
        settings.roles = List.of();
        settings.notes.put("none", null);
        Codec<Settings> beans = JsonCodec.of(mapper, Settings.class);
        Codec<Blank> records = JsonCodec.of(mapper, Blank.class);

        assertThat(beans.decode(beans.encode(settings)))
                .usingRecursiveComparison()
                .isEqualTo(settings);
        assertThat(records.decode(records.encode(new Blank("", List.of())))).isEqualTo(new Blank("", List.of()));
    }

    record Pages(Set<Integer> recent) {}

    @Test
    void aSetKeepsItsOrder() {
        assertThat(copy(new Pages(new LinkedHashSet<>(List.of(3, 1, 2)))).recent())
                .containsExactly(3, 1, 2);
    }

    static final class Timed {
        private final Clock clock = Clock.systemUTC();
        public int count;

        private final Random random = new Random();

        public Random getRandom() {
            return random;
        }

        public Clock getClock() {
            return clock;
        }
    }

    @Test
    void aFinalHelperThatCannotBeReadKeepsItsInitializer() {
        Timed timed = new Timed();
        timed.count = 3;

        assertThat(copy(timed).count).isEqualTo(3);
    }

    public static final class Constructed {
        private final boolean isHardBlocked;

        public Constructed(String name, boolean isHardBlocked) {
            this.isHardBlocked = isHardBlocked;
        }

        public boolean isHardBlocked() {
            return isHardBlocked;
        }
    }

    static final class GetterOnly {
        private boolean isHardBlocked;

        public boolean isHardBlocked() {
            return isHardBlocked;
        }
    }

    @Test
    void aFieldNamedLikeItsPredicateKeepsItsValueAndItsName() {
        GetterOnly bean = new GetterOnly();
        bean.isHardBlocked = true;
        JsonMapper snake = JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .build();
        Codec<Constructed> codec = JsonCodec.of(snake, Constructed.class);

        assertThat(copy(bean).isHardBlocked()).isTrue();
        assertThat(codecOf(bean).encode(bean).utf8()).isEqualTo("{\"hardBlocked\":true}");
        assertThat(copy(new Constructed("ann", true)).isHardBlocked()).isTrue();
        assertThat(codec.decode(codec.encode(new Constructed("ann", true))).isHardBlocked())
                .isTrue();
    }

    @SuppressWarnings("unchecked")
    private static <T> Codec<T> codecOf(T value) {
        return JsonCodec.of((Class<T>) value.getClass());
    }

    private static <T> T copy(T value) {
        return codecOf(value).decode(codecOf(value).encode(value));
    }
}
