package dev.grapevine.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What instances tell each other about a cache, as bytes. */
class EvictionTest {

    private static final Origin NEWCOMER = new Origin(new MemberId(1, -2), 3);
    private static final Eviction.History HISTORY = new Eviction.History(Map.of(Bytes.utf8("tea"), 5L), 70);
    private static final Eviction.Range RANGE = new Eviction.Range(3, 8);

    static Eviction eviction(EvictionKeys<Bytes> keys) {
        return new Eviction(keys, Set.of(), null, new Eviction.Range(0, 0));
    }

    @Test
    void keysAndNewcomersComeBackInTheirOrder() {
        EvictionKeys<Bytes> keys = EvictionKeys.of(Bytes.utf8("pear"));
        keys.add(Bytes.EMPTY);
        keys.add(Bytes.utf8("apple"));
        Eviction read =
                Eviction.CODEC.decode(Eviction.CODEC.encode(new Eviction(keys, Set.of(NEWCOMER), HISTORY, RANGE)));
        assertThat(read.keys().named()).containsExactly(Bytes.utf8("pear"), Bytes.EMPTY, Bytes.utf8("apple"));
        assertThat(read.keys().isAll()).isFalse();
        assertThat(read.newcomers()).containsExactly(NEWCOMER);
    }

    @Test
    void anEvictionKeepsItsLayout() {
        Bytes written =
                Eviction.CODEC.encode(new Eviction(EvictionKeys.of(Bytes.utf8("a")), Set.of(NEWCOMER), HISTORY, RANGE));

        assertThat(HexFormat.of().formatHex(written.toArray()))
                .isEqualToIgnoringWhitespace("00000001 00000001 61"
                        + " 00000001 0000000000000001 fffffffffffffffe 0000000000000003"
                        + " 00000001 00000003 746561 0000000000000005 0000000000000046"
                        + " 0000000000000003 0000000000000008");
        assertThat(Eviction.CODEC.decode(written).history()).isEqualTo(HISTORY);
        assertThat(Eviction.CODEC.decode(written).range()).isEqualTo(RANGE);
    }

    @Test
    void allKeysComeBackAsAll() {
        Bytes written = Eviction.CODEC.encode(eviction(EvictionKeys.all()));
        assertThat(written.length()).isEqualTo(24);
        assertThat(Eviction.CODEC.decode(written).keys().isAll()).isTrue();
    }

    @Test
    void whatALaterVersionAppendsIsIgnored() {
        byte[] written = Eviction.CODEC
                .encode(eviction(EvictionKeys.of(Bytes.utf8("a"))))
                .toArray();
        byte[] longer = ByteBuffer.allocate(written.length + 5).put(written).array();
        assertThat(Eviction.CODEC.decode(Bytes.wrap(longer)).keys().named()).containsExactly(Bytes.utf8("a"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, Integer.MAX_VALUE, -5, 100})
    void absurdLengthsAreRefusedBeforeMemoryIsTaken(int length) {
        ByteBuffer absurd = ByteBuffer.allocate(12).putInt(Integer.MAX_VALUE).putInt(length);
        assertThatExceptionOfType(RuntimeException.class)
                .isThrownBy(() -> Eviction.CODEC.decode(Bytes.wrap(absurd.array())));
    }

    @Test
    void tooManyKeysAreAll() {
        EvictionKeys<Integer> keys = new EvictionKeys<>();
        IntStream.range(0, EvictionKeys.MAX_KEYS).forEach(keys::add);
        assertThat(List.of(keys.isAll(), keys.count())).containsExactly(false, EvictionKeys.MAX_KEYS);
        keys.add(0);
        assertThat(keys.isAll()).isFalse();
        keys.add(EvictionKeys.MAX_KEYS);
        assertThat(List.of(keys.isAll(), keys.count(), keys.named().size())).containsExactly(true, 1, 0);
        keys.add(EvictionKeys.of(5));
        assertThat(keys.named()).isEmpty();
    }

    /** A topic counts any exception of its codec as a rejection. */
    @Test
    void mutatedEvictionsAreReadOrRejected() {
        EvictionKeys<Bytes> keys = new EvictionKeys<>();
        keys.add(Bytes.utf8("key"));
        Eviction.History history = new Eviction.History(Map.of(Bytes.utf8("old"), 4L), 5);
        Eviction eviction =
                new Eviction(keys, Set.of(new Origin(new MemberId(1, 2), 3)), history, new Eviction.Range(6, 7));

        Mutations.of(Eviction.CODEC::decode)
                .rejectedBy(RuntimeException.class, "")
                .verify(Eviction.CODEC.encode(eviction));
    }

    @Test
    void mutatedMarksAreReadOrRejected() {
        EvictionMark mark = new EvictionMark(new Origin(new MemberId(1, 2), 3), Map.of("prices/all", 4L));

        Mutations.of(text -> EvictionMark.parse(text.utf8()))
                .rejectedBy(IllegalArgumentException.class, "Malformed eviction mark")
                .verify(Bytes.utf8(mark.format()));
    }
}
