package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class VarintsTest {

    @ParameterizedTest
    @CsvSource({"0, 1", "127, 1", "128, 2", "16384, 3", "9223372036854775807, 9", "-1, 10"})
    void aNumberIsReadAsItWasWritten(long value, int length) {
        byte[] array = new byte[1 + Varints.MAX_BYTES];

        assertThat(Varints.write(array, 1, value)).isEqualTo(1 + length);
        assertThat(Varints.end(array, 1, length)).isEqualTo(1 + length);
        assertThat(Varints.end(array, 1, length - 1)).isEqualTo(-1);
        assertThat(Varints.read(array, 1, 1 + length)).isEqualTo(value);
    }

    @Test
    void redundantZerosAreConsumed() {
        ByteBuffer in = ByteBuffer.wrap(new byte[] {9, (byte) 0x85, (byte) 0x80, 0, 7}, 1, 4)
                .slice();

        assertThat(Varints.read(in, 3)).isEqualTo(5);
        assertThat(in.get()).isEqualTo((byte) 7);
    }

    @Test
    void aNumberBeyondTheLimitOrTheMaximumLengthIsRejected() {
        byte[] array = {(byte) 0x85, 1};

        assertThat(Varints.read(ByteBuffer.wrap(array, 0, 1), 9)).isEqualTo(-1);
        assertThat(Varints.read(ByteBuffer.wrap(array), 1)).isEqualTo(-1);
    }
}
