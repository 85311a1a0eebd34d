package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Frames out of reads that end anywhere. */
class FrameSplitterTest {

    private static final String SETUP = "000000000400aabbccdd";

    private final List<String> broken = new ArrayList<>();
    private final List<ByteBuf> emitted = new ArrayList<>();
    private final FrameSplitter splitter = splitter(false);

    private FrameSplitter splitter(boolean dialled) {
        return new FrameSplitter(dialled, 2000, emitted::add, (reason, detail) -> broken.add(detail));
    }

    private static void read(FrameSplitter into, ByteBuf... reads) {
        for (ByteBuf read : reads) {
            into.read(read);
            assertThat(read.release() || read.capacity() == 0)
                    .as("the read is not held")
                    .isTrue();
        }
    }

    private static byte[] hex(String digits) {
        return ByteBufUtil.decodeHexDump(digits);
    }

    private List<String> frames() {
        List<String> frames = emitted.stream().map(ByteBufUtil::hexDump).toList();
        emitted.clear();
        return frames;
    }

    @Test
    void framesComeOutWholeWhereverTheReadsEnd() {
        byte[] sent = hex("00000a" + SETUP + "000006000000010203" + "00000800000003040506ff");

        for (int first = 1; first < sent.length - 1; first++) {
            for (int second = first + 1; second < sent.length; second++) {
                read(
                        splitter,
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
        read(splitter, Unpooled.wrappedBuffer(hex("00000a" + SETUP + "0007d0")));
        assertThat(frames()).containsExactly(SETUP);
        List<ByteBuf> reads = new ArrayList<>();

        for (int i = 0; i < 2000; i++) {
            ByteBuf read = Unpooled.buffer(64).writeByte(i);
            reads.add(read);
            read(splitter, read);
            assertThat(reads.stream().filter(one -> one.refCnt() > 0)).isEmpty();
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
        emitted.clear();
        FrameSplitter link = splitter(dialled);
        int split = Math.floorMod(bytes.hashCode(), bytes.length() + 1);
        read(
                link,
                Unpooled.buffer().writeBytes(bytes.toArray(), 0, split),
                Unpooled.buffer().writeBytes(bytes.toArray(), split, bytes.length() - split));
        link.end();
        assertThat(broken).hasSizeLessThan(2);
        ProtocolGuard guard = new ProtocolGuard(dialled);
        if (dialled) {
            guard.lanesOpened();
        }
        boolean passes = broken.isEmpty();
        for (ByteBuf frame : emitted) {
            try {
                passes &= ProtocolGuard.isConnectionError(frame) || guard.check(frame) == null;
            } catch (IllegalArgumentException unknownType) {
                assertThat(unknownType).hasMessageContaining("Frame type");
                passes = false;
            }
        }
        return passes;
    }

    @Test
    void aFrameLongerThanItsFirstArrayComesOutWhole() {
        byte[] sent = new byte[300_000];
        new Random(1).nextBytes(sent);
        splitter.limit(sent.length);

        read(
                splitter,
                Unpooled.buffer()
                        .writeBytes(hex("00000a" + SETUP))
                        .writeMedium(sent.length)
                        .writeBytes(sent, 0, 100_000));
        assertThat(frames()).containsExactly(SETUP);
        assertThat(splitter.hasPartialFrame()).isTrue();
        read(splitter, Unpooled.wrappedBuffer(sent, 100_000, 200_000));

        assertThat(emitted).extracting(ByteBuf::array).containsExactly(sent);
        assertThat(splitter.hasPartialFrame()).isFalse();
    }
}
