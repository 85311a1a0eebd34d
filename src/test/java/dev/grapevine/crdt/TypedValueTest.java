package dev.grapevine.crdt;

import static dev.grapevine.crdt.TypedValue.FOR_EVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Values that say what type they belong to. */
class TypedValueTest {

    private static final Origin SELF = new Origin(new MemberId(0, 1), 1);

    private static Bytes bytes(int... bytes) {
        byte[] array = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            array[i] = (byte) bytes[i];
        }
        return Bytes.wrap(array);
    }

    @Test
    void aValueIsReadAsItWasWritten() {
        for (long timeToLive : List.of(0L, 1L, 127L, 128L, 3_600_000L, TypedValue.LONGEST, FOR_EVER)) {
            for (boolean isPresence : List.of(true, false)) {
                TypedValue value = new TypedValue(200, isPresence, timeToLive, Bytes.utf8("v"));
                assertThat(TypedValue.read(value.toBytes())).isEqualTo(value);
                assertThat(TypedValue.timeToLive(value.toBytes())).isEqualTo(timeToLive);
                assertThat(TypedValue.isPresence(value.toBytes())).isEqualTo(isPresence);
            }
        }
        assertThat(new TypedValue(1, true, 300, Bytes.utf8("v")).toBytes()).isEqualTo(bytes(1, 3, 0xac, 2, 'v'));
    }

    /** Nothing, half a head, an unknown flag, a time that ends too early, is too long, or does not end. */
    private static List<Bytes> malformed() {
        return List.of(
                Bytes.EMPTY,
                bytes(1),
                bytes(1, 4),
                bytes(1, 0x81, 5),
                bytes(1, 1),
                bytes(1, 1, 0x80),
                bytes(1, 1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 'v'),
                bytes(1, 3, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 1));
    }

    @Test
    void whatIsNoTypedValueIsRefusedWhenItIsReadAndLivesForEver() {
        for (Bytes bytes : malformed()) {
            assertThatThrownBy(() -> TypedValue.read(bytes)).isInstanceOf(IllegalArgumentException.class);
            assertThat(TypedValue.timeToLive(bytes)).isEqualTo(FOR_EVER);
        }
    }

    @Test
    void anyBytesAtAllAreReadOrRefused() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 100_000; i++) {
            byte[] some = new byte[random.nextInt(14)];
            random.nextBytes(some);
            if (some.length > 1 && random.nextBoolean()) {
                some[1] = (byte) random.nextInt(4);
            }
            Bytes bytes = Bytes.wrap(some);
            assertThat(TypedValue.timeToLive(bytes)).isNotNegative();
            try {
                TypedValue value = TypedValue.read(bytes);
                assertThat(TypedValue.read(value.toBytes())).isEqualTo(value);
            } catch (IllegalArgumentException refused) {
                assertThat(refused).hasMessageContaining("typed value");
            }
        }
    }

    @Test
    void malformedValuesAreHeldAndShownAsTheyAreAndHarmNothing() {
        DotMap map = new DotMap();
        VisibleEntries shown = new VisibleEntries(map, SELF, SELF::equals, 0, hidden -> true);
        int counter = 0;
        for (Bytes value : malformed()) {
            Bytes key = Bytes.utf8("k" + ++counter);
            Dot dot = new Dot(SELF, counter);
            map.apply(key, dot, new Sibling(dot, new HybridTimestamp(Long.MAX_VALUE - 1, 0), value), List.of());
            shown.applied(key, null, SELF, 0);
        }
        shown.proceed(Long.MAX_VALUE - 1, 100);
        // A presence of which no more can be read is one of this member, which is present.
        assertThat(shown.entries().size()).isEqualTo(counter);
        assertThat(shown.next()).isEqualTo(Long.MAX_VALUE);
    }
}
