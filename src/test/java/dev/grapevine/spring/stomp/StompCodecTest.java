package dev.grapevine.spring.stomp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.bytes.Bytes;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.util.MimeType;

/** Pins the format, which neighbouring releases share. */
@NullMarked
class StompCodecTest {

    private static final String MESSAGE = "01"
            + "00000013" + "01" + "000000022f74" + "0000000173" + "00000003612f62"
            + "0000000b" + "01" + "000000016b" + "0000000176"
            + "0000000107";

    private static Bytes bytes(String hex) {
        return Bytes.wrap(HexFormat.of().parseHex(hex));
    }

    @Test
    void aMessageHasTheDocumentedFormat() {
        SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
        headers.setContentType(new MimeType("a", "b"));
        headers.setNativeHeader("k", "v");
        Message<byte[]> message = MessageBuilder.createMessage(new byte[] {7}, headers.getMessageHeaders());

        assertThat(StompCodec.encode(message, "/t", "s")).isEqualTo(bytes(MESSAGE));
    }

    @Test
    void aFieldOfALaterReleaseIsSkipped() {
        Message<byte[]> message = StompCodec.decode(bytes(MESSAGE + "00000001ff"));

        assertThat(StompCodec.encode(message, "/t", "s")).isEqualTo(bytes(MESSAGE));
    }

    @Test
    void everyTruncationIsRejected() {
        for (int length = 0; length < MESSAGE.length() / 2; length++) {
            Bytes truncated = bytes(MESSAGE).slice(0, length);
            assertThatIllegalArgumentException().isThrownBy(() -> StompCodec.decode(truncated));
        }
    }
}
