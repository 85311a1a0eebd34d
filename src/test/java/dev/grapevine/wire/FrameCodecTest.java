package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.HistoryQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.TimeMark;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FrameCodecTest {

    private static final Origin ORIGIN = new Origin(new MemberId(1, 2), 3);

    private final FrameCodec codec = new FrameCodec();

    @Test
    void everyFrameComesBackAsItWas() {
        for (long seed = 1; seed <= TestScale.seeds(2000); seed++) {
            List<Frame> frames = new RandomFrames(seed).oneOfEach();
            ByteBuf wire = codec.encode(frames, PooledByteBufAllocator.DEFAULT);
            Decoded decoded = codec.decode(wire);
            assertThat(decoded.frames()).as("seed %d", seed).isEqualTo(frames);
            assertThat(decoded.skipped()).isZero();
            assertThat(wire.release()).isTrue();
        }
    }

    @Test
    void aFrameTakesNoMoreBytesThanItsSizeSays() {
        for (long seed = 1; seed <= TestScale.seeds(2000); seed++) {
            for (Frame frame : new RandomFrames(seed).oneOfEach()) {
                ByteBuf wire = codec.encode(List.of(frame), UnpooledByteBufAllocator.DEFAULT);
                assertThat(wire.readableBytes() - 1)
                        .as("seed %d, %s", seed, frame.getClass().getSimpleName())
                        .isLessThanOrEqualTo(frame.size());
                wire.release();
            }
        }
    }

    @Test
    void theBufferIsOfExactlyTheEncodedSizeAndOwnedByTheCaller() {
        ByteBuf wire = codec.encode(new RandomFrames(7).oneOfEach(), UnpooledByteBufAllocator.DEFAULT);
        assertThat(wire.capacity()).isEqualTo(wire.readableBytes());
        assertThat(wire.refCnt()).isEqualTo(1);
        wire.release();
    }

    @Test
    void decodingLeavesIndicesAndReferenceCountAlone() {
        ByteBuf wire = codec.encode(new RandomFrames(8).oneOfEach(), UnpooledByteBufAllocator.DEFAULT);
        ByteBuf framed = Unpooled.buffer().writeZero(5).writeBytes(wire).readerIndex(5);
        wire.release();
        int end = framed.writerIndex();
        codec.decode(framed);
        assertThat(framed.readerIndex()).isEqualTo(5);
        assertThat(framed.writerIndex()).isEqualTo(end);
        assertThat(framed.refCnt()).isEqualTo(1);
        framed.release();
    }

    @Test
    void decodedFramesOutliveTheBuffer() {
        List<Frame> frames = new RandomFrames(9).oneOfEach();
        ByteBuf wire = codec.encode(frames, UnpooledByteBufAllocator.DEFAULT);
        Decoded decoded = codec.decode(wire);
        wire.setZero(0, wire.capacity());
        wire.release();
        assertThat(decoded.frames()).isEqualTo(frames);
    }

    @Test
    void decodedFramesOutliveThoseThatAreDecodedAfterThem() {
        List<Frame> frames = new ArrayList<>();
        List<Frame> decoded = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            byte[] large = new byte[(10 << 10) + i % 7 * (20 << 10)];
            Arrays.fill(large, (byte) i);
            List<Bytes> payloads = List.of(Bytes.copyOf(new byte[] {(byte) i}), Bytes.wrap(large), Bytes.wrap(large));
            Frame frame = new Publications(ORIGIN, "t", i + 1, i % 3 == 0 ? payloads : payloads.subList(0, 2));
            frames.add(frame);
            ByteBuf wire = codec.encode(List.of(frame), new UnpooledByteBufAllocator(true));
            decoded.addAll(codec.decode(wire).frames());
            wire.release();
        }
        assertThat(decoded).isEqualTo(frames);
    }

    @Test
    void decodedListsCannotBeChanged() {
        Publications sent = new Publications(ORIGIN, "chat", 1, List.of(Bytes.utf8("hello")));
        List<Frame> frames = throughTheWire(sent);
        assertThatThrownBy(() -> frames.add(sent)).isInstanceOf(UnsupportedOperationException.class);
        List<Bytes> payloads = ((Publications) frames.get(0)).payloads();
        assertThatThrownBy(() -> payloads.set(0, Bytes.EMPTY)).isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void everyTypeOfFrameIsTried() {
        assertThat(new RandomFrames(1).oneOfEach()).extracting(Object::getClass).hasSameElementsAs(FrameTypes.all());
    }

    @Test
    void everyTypeOfCallMessageIsTried() {
        assertThat(Stream.generate(new RandomFrames(1)::callMessage).limit(200))
                .extracting(Object::getClass)
                .hasSameElementsAs(FrameTypes.callMessages());
    }

    @Test
    void aCallMessageWithTheLargestFieldsTakesNoMoreBytesThanItsSizeSays() {
        long most = Long.MAX_VALUE;
        CallName name = new CallName(true, "漢".repeat(DisseminationFrame.MAX_NAME_LENGTH));
        Bytes payload = Bytes.wrap(new byte[1 << 21]);
        CallSegment empty = new CallSegment(most, most, most, most, List.of());
        assertThat(encodedSize(empty) - 1).isLessThanOrEqualTo(empty.size());
        for (CallMessage message : List.of(
                new CallMessage.Offer(name, Integer.MAX_VALUE),
                new CallMessage.Part(payload),
                new CallMessage.Call(most, name, most, CallMessage.MAX_DEMAND, Integer.MAX_VALUE, payload),
                new CallMessage.Reply(most, CallMessage.Status.NOT_SERVED, Integer.MAX_VALUE, payload),
                new CallMessage.More(most, CallMessage.MAX_DEMAND),
                new CallMessage.Waiting(most, true),
                new CallMessage.Withdraw(most),
                new CallMessage.Poll(most, most),
                new CallMessage.Resend(most),
                new CallMessage.Grant(name, Integer.MAX_VALUE),
                new CallMessage.GrantEnd(name, true))) {
            CallSegment segment = new CallSegment(most, most, most, most, List.of(message));
            assertThat(encodedSize(segment) - encodedSize(empty))
                    .as(message.getClass().getSimpleName())
                    .isLessThanOrEqualTo(message.size());
            assertThat(throughTheWire(segment)).containsExactly(segment);
        }
    }

    @Test
    void theFramesOfMutingWithTheLargestFieldsTakeNoMoreBytesThanTheirSizesSay() {
        long most = Long.MAX_VALUE;
        String name = "漢".repeat(DisseminationFrame.MAX_NAME_LENGTH);

        for (Frame frame : List.of(
                new DisseminationFrame.Interest(name, DisseminationFrame.Interest.Kind.RESUME, most, Long.MIN_VALUE),
                new DisseminationFrame.StreamClock(name, Long.MIN_VALUE),
                new DisseminationFrame.Resumed(name, most, most, most))) {
            assertThat(encodedSize(frame) - 1).isLessThanOrEqualTo(frame.size());
            assertThat(throughTheWire(frame)).containsExactly(frame);
        }
    }

    @Test
    void historyFramesWithTheLargestFieldsStayWithinTheirSizes() {
        long most = Long.MAX_VALUE;
        String name = "漢".repeat(DisseminationFrame.MAX_NAME_LENGTH);
        List<TimeMark> times = Collections.nCopies(StreamHistory.MAX_TIMES, new TimeMark(most, most));
        List<StreamHistory> streams = Collections.nCopies(2, new StreamHistory(name, most, most, times));

        for (Frame frame : List.of(
                new HistoryQuery(most, name, most, most),
                new History(most, Long.MIN_VALUE, List.of(), most),
                new History(most, Long.MIN_VALUE, streams, most))) {
            assertThat(encodedSize(frame) - 1).isLessThanOrEqualTo(frame.size());
            assertThat(throughTheWire(frame)).containsExactly(frame);
        }
    }

    @Test
    void noFramesAreABatchToo() {
        ByteBuf wire = codec.encode(List.of(), ByteBufAllocator.DEFAULT);
        assertThat(codec.decode(wire).frames()).isEmpty();
        wire.release();
    }

    @Test
    void anotherMessageOfARunCostsOneByteBesideItsPayload() {
        Bytes payload = Bytes.wrap(new byte[100]);
        assertThat(encodedSize(new Publications(ORIGIN, "chat", 1, Collections.nCopies(65, payload)))
                        - encodedSize(new Publications(ORIGIN, "chat", 1, Collections.nCopies(64, payload))))
                .isEqualTo(101);
    }

    @Test
    void frameAtTheLimitsOfItsCountsPasses() {
        List<Bytes> payloads = Collections.nCopies(DisseminationFrame.MAX_PAYLOADS, Bytes.EMPTY);
        Publications most = new Publications(ORIGIN, "t".repeat(DisseminationFrame.MAX_NAME_LENGTH), 1, payloads);
        assertThat(throughTheWire(most)).containsExactly(most);
        List<MemberRumor> rumors = Collections.nCopies(MembershipFrame.MAX_RUMORS, new MemberRumor.Left(ORIGIN, 1));
        assertThat(throughTheWire(new MembershipFrame.Gossip(rumors)))
                .containsExactly(new MembershipFrame.Gossip(rumors));
    }

    @Test
    void aFrameBeyondItsLimitsFailsAtTheSenderAndTheCodecGoesOn() {
        List<Bytes> tooMany = Collections.nCopies(DisseminationFrame.MAX_PAYLOADS + 1, Bytes.EMPTY);
        assertEncodingFails(
                new Publications(ORIGIN, "chat", 1, tooMany), "payloads must be at most 4096, but was 4097");
        assertEncodingFails(
                new Publications(ORIGIN, "t".repeat(130), 1, List.of(Bytes.EMPTY)),
                "name must have at most 129 characters, but had 130");
        assertEncodingFails(
                new Publications(ORIGIN, "chat", -1, List.of(Bytes.EMPTY)),
                "first sequence must not be negative, but was -1");
        assertEncodingFails(
                new Publications(ORIGIN, "chat", 1, List.of(Bytes.wrap(new byte[1 << 24]))),
                "A wire frame must have at most 16777215 bytes");
        Publications good = new Publications(ORIGIN, "chat", 1, List.of(Bytes.utf8("on we go")));
        assertThat(throughTheWire(good)).containsExactly(good);
    }

    @Test
    void theLongestWireFrameThatRSocketCarriesPasses() {
        int overhead = encodedSize(new Publications(ORIGIN, "chat", 1, List.of(Bytes.EMPTY))) + 3;
        Bytes longest = Bytes.wrap(new byte[(1 << 24) - 1 - overhead]);
        Publications most = new Publications(ORIGIN, "chat", 1, List.of(longest));
        assertThat(encodedSize(most)).isEqualTo((1 << 24) - 1);
        assertThat(throughTheWire(most)).containsExactly(most);
    }

    private void assertEncodingFails(Frame frame, String message) {
        assertThatThrownBy(() -> codec.encode(List.of(frame), ByteBufAllocator.DEFAULT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    private int encodedSize(Frame frame) {
        ByteBuf wire = codec.encode(List.of(frame), ByteBufAllocator.DEFAULT);
        int size = wire.readableBytes();
        wire.release();
        return size;
    }

    private List<Frame> throughTheWire(Frame... frames) {
        ByteBuf wire = codec.encode(new ArrayList<>(List.of(frames)), ByteBufAllocator.DEFAULT);
        try {
            return codec.decode(wire).frames();
        } finally {
            wire.release();
        }
    }
}
