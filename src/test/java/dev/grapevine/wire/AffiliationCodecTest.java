package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Affiliation;
import dev.grapevine.protocol.frame.Affiliation.Listing;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AffiliationCodecTest {

    private static final Affiliation EXAMPLE =
            new Affiliation(List.of(7L), new Origin(new MemberId(1, 2), 3), Listing.CONFIRMED, List.of(-1L), 9, 5);

    @Test
    void theLayoutIsAsSpecified() {
        Bytes specified =
                hex("01 0000000000000007 01 0000000000000001 0000000000000002 03 03 01 ffffffffffffffff 09 05");
        assertThat(AffiliationCodec.encode(EXAMPLE)).isEqualTo(specified);
        assertThat(AffiliationCodec.decode(specified)).isEqualTo(EXAMPLE);
    }

    @Test
    void itFollowsTheHello() {
        Hello hello = new RandomFrames(1).hello();
        Bytes extension = AffiliationCodec.encode(EXAMPLE);
        ByteBuf wire = HelloCodec.encode(hello, extension, UnpooledByteBufAllocator.DEFAULT);
        assertThat(HelloCodec.decodeExtended(wire)).isEqualTo(new HelloCodec.Extended(hello, extension));
        wire.release();
    }

    @Test
    void listingsAndFieldsOfLaterVersionsAreIgnored() {
        assertThat(AffiliationCodec.decode(hex("00 00 ff 00 010203")))
                .isEqualTo(new Affiliation(List.of(), null, Listing.NONE, List.of(), 1, 2));
    }

    @Test
    void theUptimeOfAnEarlierVersionIsUnknown() {
        assertThat(AffiliationCodec.decode(hex("00 00 00 00")).uptimeMillis()).isZero();
    }

    @Test
    void theClockOfAnEarlierVersionIsUnknown() {
        assertThat(AffiliationCodec.decode(hex("00 00 00 00 09")).systemMillis())
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"21", "01 00", "00 02 00 00", "00 00 00", "00 00 00 8102"})
    void truncatedOrOversizedInputIsMalformed(String input) {
        assertThatThrownBy(() -> AffiliationCodec.decode(hex(input))).isInstanceOf(MalformedFrameException.class);
    }

    private static Bytes hex(String digits) {
        return Bytes.wrap(HexFormat.of().parseHex(digits.replace(" ", "")));
    }
}
