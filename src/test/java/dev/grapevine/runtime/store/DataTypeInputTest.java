package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.LogLines;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BinaryOperator;
import org.junit.jupiter.api.Test;

/** Data types over what should not be there. */
class DataTypeInputTest {

    private final TypeReplica replica = new TypeReplica(1);
    private final TypeReplica other = new TypeReplica(2);

    private static Bytes value(int type, Bytes content) {
        return new TypedValue(type, false, TypedValue.FOR_EVER, content).toBytes();
    }

    private MapView<String, String> map(MapOptions<String> options) {
        return replica.open(StoreType.EXPIRING_MAP, Codecs.utf8(), Codecs.utf8(), options);
    }

    private CounterView counter() {
        return new CounterView(
                replica.open(StoreType.COUNTER, Codecs.bytes(), Codecs.bytes(), MapOptions.defaults()),
                () -> replica.self,
                new AtomicLong());
    }

    @Test
    void aValueOfAnotherTypeOrOfALaterVersionIsLeftOutAndCounted() {
        MapView<String, String> map = map(MapOptions.defaults()).withLenientReads();
        map.put("good", "v").block();
        replica.put(Bytes.utf8("set"), value(StoreType.SET.number(), Bytes.EMPTY));
        replica.put(Bytes.utf8("later"), value(99, Bytes.utf8("v")));
        replica.put(Bytes.utf8("flags"), Bytes.wrap(new byte[] {1, 64, 'v'}));
        replica.put(Bytes.utf8("nothing"), Bytes.EMPTY);
        assertThat(map.snapshot()).containsOnlyKeys("good");
        assertThat(replica.rejected).hasSize(4).containsOnly(RejectReason.UNDECODABLE);
        map.put("set", "mended").block();
        assertThat(map.get("set")).isEqualTo("mended");
    }

    /** Nothing hides entries here, as in the first seconds after very many are over at once. */
    @Test
    void anEntryWhoseTimeIsOverIsNotReadAlsoIfItHasYetToBeHidden() {
        MapView<String, String> map = map(MapOptions.<String>defaults().withTimeToLive(Duration.ofSeconds(5)));
        map.put("k", "v").block();
        replica.wallMillis = 5000;
        assertThat(map.get("k")).isEqualTo("v");
        replica.wallMillis = 5001;
        assertThat(map.get("k")).isNull();
        assertThat(map.containsKey("k")).isFalse();
        assertThat(map.siblings("k")).isEmpty();
        assertThat(map.snapshot()).isEmpty();
        assertThat(map.update("k", value -> value + " again").block()).isEqualTo("null again");
    }

    @Test
    void aFlagIsOffWhateverAnotherTypeHasWrittenUnderItsName() {
        FlagView flag = new FlagView(
                replica.open(StoreType.FLAG, Codecs.bytes(), Codecs.bytes(), MapOptions.<Bytes>defaults()));
        counter().add(1).block();
        assertThat(flag.isEnabled()).isFalse();
        assertThat(flag.changes().blockFirst()).isFalse();
        counter().reset().block();
        assertThat(flag.isEnabled()).isFalse();
        assertThat(flag.changes().blockFirst()).isFalse();
        flag.enable().block();
        assertThat(flag.isEnabled()).isTrue();
    }

    @Test
    void aSetHoldsNothingThatAnotherTypeHasWrittenUnderItsName() {
        SetView<String> set =
                new SetView<>(replica.open(StoreType.SET, Codecs.utf8(), Codecs.bytes(), MapOptions.<Bytes>defaults()));
        replica.put(Bytes.utf8("a"), value(StoreType.REGISTER.number(), Bytes.EMPTY));
        assertThat(set.snapshot()).isEmpty();
        assertThat(set.contains("a")).isFalse();
    }

    @Test
    void aCounterLeavesOutTotalsThatMakeNoSense() {
        CounterView counter = counter();
        counter.add(5).block();
        replica.put(Bytes.utf8("short"), value(StoreType.COUNTER.number(), Bytes.utf8("short")));
        replica.put(Bytes.utf8("minus"), value(StoreType.COUNTER.number(), Bytes.wrap(new byte[] {
            0, 0, 0, 0, 0, 0, 0, 1, -1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0
        })));
        assertThat(counter.value()).isEqualTo(5);
        counter.reset().block();
        assertThat(counter.value()).isZero();
    }

    @Test
    void aCounterThatMembersHaveMadeRunOverSaysSoUntilItIsReset() {
        CounterView counter = counter();
        counter.add(Long.MAX_VALUE).block();
        CounterView there = new CounterView(
                other.open(StoreType.COUNTER, Codecs.bytes(), Codecs.bytes(), MapOptions.defaults()),
                () -> other.self,
                new AtomicLong());
        there.add(1).block();
        other.made.forEach(replica::receive);
        assertThatThrownBy(counter::value)
                .isInstanceOf(ArithmeticException.class)
                .hasMessage("Counter 'x' overflowed the range of a long");
        counter.reset().block();
        assertThat(counter.value()).isZero();
    }

    @Test
    void anAdditionFailsWhereTheNumberWouldRunOverAndNotWhereItsPartsWould() {
        CounterView counter = counter();
        counter.add(1).block();
        counter.reset().block();
        counter.add(Long.MAX_VALUE).block();
        assertThatThrownBy(() -> counter.add(1).block()).isInstanceOf(ArithmeticException.class);
        assertThat(counter.value()).isEqualTo(Long.MAX_VALUE);
        counter.add(-5).block();
        counter.add(3).block();
        counter.add(2).block();
        assertThatThrownBy(() -> counter.add(1).block()).isInstanceOf(ArithmeticException.class);
        assertThat(counter.value()).isEqualTo(Long.MAX_VALUE);
    }

    /** Two values at one key, "two" the latest. */
    private MapView<String, String> concurrent(BinaryOperator<String> merge) {
        MapView<String, String> map = map(MapOptions.<String>defaults()
                .withConflicts(Conflicts.merged(merge).checked()));
        map.put("k", "one").block();
        other.ahead = 10;
        other.put(Bytes.utf8("k"), value(StoreType.EXPIRING_MAP.number(), Bytes.utf8("two")));
        other.made.forEach(replica::receive);
        return map;
    }

    @Test
    void theLatestIsShownWhenTheFunctionThatMergesThrows() {
        MapView<String, String> map = concurrent((one, two) -> {
            throw new IllegalStateException("no");
        });
        assertThat(map.get("k")).isEqualTo("two");
        assertThat(replica.rejected).containsExactly(RejectReason.MERGE_FAILED);
    }

    @Test
    void aFunctionWhoseResultDependsOnTheOrderIsToldWhenItIsChecked() {
        MapView<String, String> map = concurrent((one, two) -> one);
        assertThat(map.get("k")).isEqualTo("two");
        assertThat(replica.rejected).containsExactly(RejectReason.MERGE_FAILED);
        replica.rejected.clear();
        assertThat(concurrent((one, two) -> one.compareTo(two) > 0 ? one : two).get("k"))
                .isEqualTo("two");
        assertThat(replica.rejected).isEmpty();
    }

    /** When one of several values is hidden or removed, the core may hold the others in another object than readers were given. */
    @Test
    void anUpdateGoesByTheWritesOfAKeyAndNotByTheObjectThatHoldsThem() {
        MapView<String, String> map = concurrent((one, two) -> one.compareTo(two) > 0 ? one : two);
        Bytes key = Bytes.utf8("k");
        Siblings copy = Siblings.of(replica.map.entries().get(key).all());
        replica.view.changed(replica.map.entries().with(key, copy), List.of(), subscriber -> {});
        assertThat(map.update("k", value -> value + "!").block(Duration.ofSeconds(5)))
                .isEqualTo("two!");
    }

    @Test
    void aMapThatIsFullRefusesByNameAndStillTakesWhatNeedsNoRoom() {
        MapView<String, String> map = map(MapOptions.<String>defaults().withMaxEntries(2));
        map.putAll(Map.of("a", "1", "b", "1")).block();
        assertThatThrownBy(() -> map.put("c", "1").block())
                .isInstanceOf(IllegalStateException.class)
                .hasMessage(
                        "Cannot add a key to map 'x': it holds 2 entries, and its limit at this member is 2 (maxEntries)");
        assertThatThrownBy(() -> map.update("c", value -> "1").block()).hasMessageContaining("(maxEntries)");
        map.put("a", "2").block();
        map.remove("b").block();
        map.put("c", "1").block();
        assertThat(map.snapshot()).containsOnlyKeys("a", "c");
    }

    @Test
    void aMapIsWeighedByKeysAndValues() {
        MapView<String, String> map = map(MapOptions.<String>defaults().withMaxBytes(20));
        map.put("a", "12345").block(); // and two bytes of type and flags
        map.put("b", "12345").block();
        assertThatThrownBy(() -> map.put("c", "12345").block())
                .isInstanceOf(IllegalStateException.class)
                .hasMessage(
                        "Cannot write to map 'x': it would hold 24 bytes, and its limit at this member is 20 (maxBytes)");
        map.put("a", "1").block();
        map.put("c", "1").block();
        for (String key : List.of("a", "b", "c")) {
            map.remove(key).block();
        }
        map.put("d", "12345678901234567").block();
        assertThat(map.size()).isEqualTo(1);
    }

    @Test
    void anUpdateLeavesAloneWhatItsCodecCannotRead() {
        MapView<String, String> map = map(MapOptions.defaults());
        replica.put(Bytes.utf8("k"), value(99, Bytes.utf8("of a later version")));
        assertThatThrownBy(() -> map.update("k", value -> "new").block())
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("Cannot update map 'x': the current value cannot be decoded as utf8 and was left unchanged."
                        + " Use put(key, value) to replace it");
        map.put("k", "new").block();
        assertThat(map.update("k", value -> value + "er").block()).isEqualTo("newer");
    }

    @Test
    void anUpdateEndsWhateverItsFunctionThrows() {
        MapView<String, String> map = map(MapOptions.defaults());
        for (Error error : List.of(new StackOverflowError(), new NoClassDefFoundError("Gone"))) {
            assertThatThrownBy(() -> map.update("k", value -> {
                                throw error;
                            })
                            .block())
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage("The update function of map 'x' failed: " + error)
                    .hasCause(error);
        }
    }

    @Test
    void whatCannotBeReadIsCountedEachTimeAndLoggedLessAndLess() {
        MapView<String, String> map = map(MapOptions.defaults()).withLenientReads();
        replica.put(Bytes.utf8("k"), value(99, Bytes.utf8("of a later version")));
        List<String> log = LogLines.of(ValueDecoder.class.getName(), () -> {
            for (int i = 0; i < 1000; i++) {
                map.get("k");
            }
        });
        assertThat(replica.rejected).hasSize(1000);
        assertThat(log).hasSize(10).last().asString().endsWith("(failure 512 of 'x')");
    }
}
