package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Frames out of reads that end anywhere. */
class FrameSplitterTest {

    private static final String SETUP = "000000000400aabbccdd";

    private final List<String> broken = new ArrayList<>();
    private final EmbeddedChannel channel =
            new EmbeddedChannel(new FrameSplitter(false, 2000, (reason, detail) -> broken.add(detail)));

    @AfterEach
    void stop() {
        channel.finishAndReleaseAll();
    }

    private static byte[] hex(String digits) {
        return ByteBufUtil.decodeHexDump(digits);
    }

    private List<String> frames() {
        List<String> frames = new ArrayList<>();
        for (ByteBuf frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
            frames.add(ByteBufUtil.hexDump(frame));
            frame.release();
        }
        return frames;
    }

    @Test
    void framesComeOutWholeWhereverTheReadsEndAndWithoutACopy() {
        byte[] sent = hex("00000a" + SETUP + "000006000000010203" + "00000800000003040506ff");
        channel.config().setAllocator(new NoBuffers());

        for (int first = 1; first < sent.length - 1; first++) {
            for (int second = first + 1; second < sent.length; second++) {
                channel.writeInbound(
                        Unpooled.wrappedBuffer(sent, 0, first),
                        Unpooled.wrappedBuffer(sent, first, second - first),
                        Unpooled.wrappedBuffer(sent, second, sent.length - second));

                assertThat(frames())
                        .as("reads that end at %d and %d", first, second)
                        .containsExactly(SETUP, "000000010203", "00000003040506ff");
            }
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void aPeerThatSendsByteByByteDoesNotHoldABufferForEach() {
        channel.writeInbound(Unpooled.wrappedBuffer(hex("00000a" + SETUP + "0007d0")));
        assertThat(frames()).containsExactly(SETUP);
        List<ByteBuf> reads = new ArrayList<>();

        for (int i = 0; i < 2000; i++) {
            ByteBuf read = Unpooled.buffer(64).writeByte(i);
            reads.add(read);
            channel.writeInbound(read);
            assertThat(reads.stream().filter(one -> one.refCnt() > 0)).hasSizeLessThan(300);
        }

        String frame = frames().get(0);
        assertThat(frame).hasSize(4000).startsWith("00010203").endsWith("cccdcecf");
        assertThat(reads).allMatch(read -> read.refCnt() == 0);
    }

    @Test
    @Tag("ci")
    void mutatedConnectionsPassTheSplitterAndTheGuardOrAreRejected() {
        String setUp = "000014000000000400000100000000000100000002" + "0000";
        String welcomeAndLane = "000006000000011000" + "00000a000000031c0000000001";
        String traffic = "000007000000032820aa" + "00000a00000003200000000001" + "00000e000000000c800000000000000000";

        Mutations.of(bytes -> passes(false, bytes) ? bytes : null)
                .verify(Bytes.wrap(hex(setUp + welcomeAndLane + traffic)));
        Mutations.of(bytes -> passes(true, bytes) ? bytes : null)
                .verify(Bytes.wrap(hex("000007000000012860aa" + traffic + "00000a000000002c0000000101")));
    }

    private boolean passes(boolean dialled, Bytes bytes) {
        broken.clear();
        EmbeddedChannel link =
                new EmbeddedChannel(new FrameSplitter(dialled, 2000, (reason, detail) -> broken.add(detail)));
        int split = Math.floorMod(bytes.hashCode(), bytes.length() + 1);
        link.writeInbound(
                link.alloc().buffer().writeBytes(bytes.toArray(), 0, split),
                link.alloc().buffer().writeBytes(bytes.toArray(), split, bytes.length() - split));
        link.finish();
        assertThat(broken).hasSizeLessThan(2);
        ProtocolGuard guard = new ProtocolGuard(dialled);
        if (dialled) {
            guard.lanesOpened();
        }
        boolean passes = broken.isEmpty();
        for (ByteBuf frame = link.readInbound(); frame != null; frame = link.readInbound()) {
            passes &= ProtocolGuard.isConnectionError(frame) || guard.check(frame) == null;
            frame.release();
        }
        return passes;
    }
}
