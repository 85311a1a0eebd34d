package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.transport.LinkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.rsocket.frame.PayloadFrameCodec;
import io.rsocket.frame.RequestNFrameCodec;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When what is written to a connection is flushed. */
@Tag("real-time")
class OutboundFramesTest {

    private final WatchedChannel watched = new WatchedChannel();
    private final OutboundFrames output = new OutboundFrames(watched.channel(), LinkLimits.defaults());

    @AfterEach
    void stop() {
        watched.close();
    }

    /** Writes a PAYLOAD frame of one byte: a message on the data lane if it is urgent, otherwise a repair. */
    private void payload(int value, boolean urgent) {
        output.write(payload(urgent ? Lane.DATA : Lane.BULK, Unpooled.buffer(1).writeByte(value)));
    }

    private static ByteBuf payload(Lane lane, ByteBuf data) {
        return PayloadFrameCodec.encode(ByteBufAllocator.DEFAULT, StreamIds.of(lane), false, false, true, null, data);
    }

    /** Returns the last byte of each write, and the flushes. */
    private List<String> turn(Runnable action) throws Exception {
        return watched.turn(action).stream()
                .map(seen -> seen.substring(Math.max(0, seen.length() - 2)))
                .toList();
    }

    @Test
    void theFirstThatIsWaitedForGoesAtOnceAndWhatFollowsInTheSameTurnTogether() throws Exception {
        assertThat(turn(() -> {
                    payload(1, true);
                    payload(2, true);
                    payload(3, true);
                }))
                .containsExactly("01", "|", "02", "03", "|");
        assertThat(turn(() -> {
                    payload(4, true);
                    payload(5, true);
                }))
                .as("in another turn")
                .containsExactly("04", "|", "05", "|");
    }

    @Test
    void whatNobodyWaitsForWaitsForTheEndOfTheTurn() throws Exception {
        assertThat(turn(() -> {
                    payload(1, false);
                    payload(2, false);
                }))
                .containsExactly("01", "02", "|");
    }

    @Test
    void whatWaitsGoesWithTheFirstThatIsWaitedFor() throws Exception {
        assertThat(turn(() -> {
                    payload(1, false);
                    payload(2, true);
                    payload(3, false);
                }))
                .containsExactly("01", "02", "|", "03", "|");
    }

    @Test
    void rSocketsOwnFramesGoAtTheEndOfTheTurnBehindTheirLengths() throws Exception {
        assertThat(watched.turn(() -> {
                    output.write(RequestNFrameCodec.encode(ByteBufAllocator.DEFAULT, 7, 5));
                    output.write(RequestNFrameCodec.encode(ByteBufAllocator.DEFAULT, 9, 5));
                }))
                .containsExactly("00000a00000007200000000005", "00000a00000009200000000005", "|");
    }

    @ParameterizedTest
    @ValueSource(ints = {2_042, 2_043, 70_000})
    void aFrameOfAnySizeIsOneWriteWithItsLength(int size) throws Exception {
        ByteBuf data = Unpooled.wrappedBuffer(new byte[size]);

        assertThat(watched.turn(() -> output.write(payload(Lane.BULK, data))))
                .containsExactly("%06x000000092820".formatted(size + 6) + "00".repeat(size), "|");
        assertThat(data.refCnt()).isZero();
    }
}
