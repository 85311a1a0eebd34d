package dev.grapevine.runtime.limit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BucketMessageTest {

    /** A merge up to its version. */
    private static final String HEAD = "02 00000001 00000001 0000000000000001 0000000000000002"
            + " 0000000000000003 0000000000000004 0000000000000005 01 00000001 61";

    private static final String TAIL = " 01 0000000000000009 00 0000000000000006 0000000000000007 0000000000000008";

    private static final List<MemberId> EXCLUDED = List.of(new MemberId(1, 2));

    private static Bytes hex(String text) {
        return Bytes.wrap(HexFormat.of().parseHex(text.replace(" ", "")));
    }

    @Test
    void aCopyKeepsItsLayoutAndIgnoresFurtherBytes() {
        Item item = new Item(new BucketKey(3, 4), 5, true, Bytes.utf8("a"), 6, 7, 8);
        BucketMessage message = new BucketMessage(BucketMessage.Kind.COPY, EXCLUDED, List.of(item), 9, false);

        assertThat(BucketMessage.CODEC.encode(message)).isEqualTo(hex(HEAD + TAIL + " 01"));
        assertThat(BucketMessage.CODEC.decode(hex(HEAD + TAIL + " 01 ff"))).isEqualTo(message);
    }

    @Test
    void unknownTypesAndVersionsAndEmptyRunsAreRejected() {
        for (String bad : List.of("04 00000000 00000000", "01 00000000 00000000", HEAD, HEAD + " 02")) {
            assertThatIllegalArgumentException().isThrownBy(() -> BucketMessage.CODEC.decode(hex(bad)));
        }
    }
}
