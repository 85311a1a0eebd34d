package dev.grapevine.protocol.frame;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class BytesWriterTest {

    private static String backingArray(Bytes bytes) {
        return bytes.read((array, offset, length) -> HexFormat.of().formatHex(array));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 128})
    void fieldsAreBigEndianInAnArrayOfTheirSize(int capacity) {
        Bytes written = new BytesWriter(capacity)
                .writeBoolean(true)
                .writeShort(0x8001)
                .writeInt(-2)
                .writeVarint(300)
                .writeFixedOrigin(new Origin(new MemberId(1, -2), 3))
                .writeSized(Bytes.utf8("abc").slice(1, 2))
                .toBytes();

        assertThat(backingArray(written))
                .isEqualToIgnoringWhitespace(
                        "01 8001 fffffffe ac02 0000000000000001 fffffffffffffffe 0000000000000003 00000002 6263");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 128})
    void theLastFieldFollowsTheOthers(int capacity) {
        assertThat(backingArray(new BytesWriter(capacity).writeByte(7).endWith(Bytes.utf8("ab"))))
                .isEqualTo("076162");
    }
}
