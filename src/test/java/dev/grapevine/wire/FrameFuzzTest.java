package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.MembershipFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Whatever bytes arrive, reading them gives frames or a {@link MalformedFrameException}, takes memory in proportion to
 * what arrived, and leaves the buffer alone. What was read can be written again and read as the same.
 */
@Tag("ci")
class FrameFuzzTest {

    private static final long SEED = 20_261_122;
    private static final ByteBufAllocator ALLOCATOR = UnpooledByteBufAllocator.DEFAULT;

    private final Random random = new Random(SEED);
    private final FrameCodec codec = new FrameCodec();
    private final Mutations frames = mutations(codec::decode);

    @Test
    void mutatedFramesAreReadOrRefused() {
        frames.inputs(25_000, 250_000).verify(corpus(source -> codec.encode(source.batch(), ALLOCATOR)));
    }

    @Test
    void mutatedCallSegmentsAreReadOrRefused() {
        frames.verify(corpus(this::segment));
    }

    @Test
    void mutatedHellosAreReadOrRefused() {
        mutations(HelloCodec::decode).verify(corpus(source -> HelloCodec.encode(source.hello(), ALLOCATOR)));
    }

    @Test
    void mutatedFramesThatAreReadCanBeWrittenAgain() {
        mutations(this::readAgain)
                .overhead(1 << 20)
                .verify(Stream.concat(
                        corpus(source -> codec.encode(source.batch(), ALLOCATOR)), corpus(this::segment)));
    }

    @Test
    void garbageIsReadOrRefused() {
        Stream.generate(this::garbage)
                .limit(TestScale.size(2_500, 25_000))
                .map(Bytes::wrap)
                .forEach(frames::reads);
    }

    @Test
    void aSegmentOfTheSmallestCallsStaysWithinTheFactor() {
        WireBytes calls = WireBytes.part().raw(1, 1, 1, 0).number(CallSegment.MAX_MESSAGES);
        for (int i = 0; i < CallSegment.MAX_MESSAGES; i++) {
            calls.typed(5, WireBytes.part().raw(1, 0, 1, 'a' + i % 2, 0, 0, 0, 1, i));
        }
        assertIsRead(WireBytes.frame().typed(FrameType.CALL_SEGMENT, calls));
    }

    @Test
    void aRunOfTheSmallestMessagesWithHeadersStaysWithinTheFactor() {
        for (String smallest : List.of("", "\0\1a\0\0")) {
            WireBytes payloads = WireBytes.part();
            WireBytes headers = WireBytes.part();
            for (int i = 0; i < DisseminationFrame.MAX_PAYLOADS; i++) {
                payloads.raw(1, i);
                headers.text(smallest);
            }
            WireBytes run = WireBytes.part().origin().text("t").number(1).number(DisseminationFrame.MAX_PAYLOADS);
            run.block(payloads).raw(0, 0).block(headers);

            assertIsRead(WireBytes.frame().typed(FrameType.PUBLICATIONS, run));
        }
    }

    @Test
    void whatCostsTheMostMemoryForItsBytesStaysWithinTheFactor() {
        WireBytes member =
                WireBytes.part().origin().text("n").text("h").number(1).text("");
        WireBytes alive = WireBytes.part().number(1).block(member).raw(0, 0);
        WireBytes labels = WireBytes.part().block(alive).number(Member.MAX_METADATA_ENTRIES);
        for (int i = 0; i < Member.MAX_METADATA_ENTRIES; i++) {
            labels.raw(1, ' ' + i, 0);
        }
        WireBytes rumors = WireBytes.part().number(MembershipFrame.MAX_RUMORS);
        WireBytes payloads = WireBytes.part();
        WireBytes origins = WireBytes.part().text("s").raw(1).number(10_000);
        for (int i = 0; i < 10_000; i++) {
            rumors = i < MembershipFrame.MAX_RUMORS ? rumors.typed(1, alive) : rumors;
            payloads = i < DisseminationFrame.MAX_PAYLOADS ? payloads.raw(1, i) : payloads;
            origins.fixed(i).fixed(i).raw(1, 1, 1, 0, 0);
        }
        WireBytes run = WireBytes.part().origin().text("t").number(1);
        run.number(DisseminationFrame.MAX_PAYLOADS).block(payloads);
        WireBytes offers = WireBytes.frame();
        for (int i = 0; i < 10_000; i++) {
            offers.typed(FrameType.STATE_OFFER, WireBytes.part().raw(1, 'a' + i % 2));
        }
        assertIsRead(WireBytes.frame().typed(FrameType.GOSSIP, rumors));
        assertIsRead(WireBytes.frame().typed(FrameType.PUBLICATIONS, run));
        assertIsRead(WireBytes.frame().typed(FrameType.STORE_DIGEST, origins));
        assertIsRead(offers);
        assertIsRead(WireBytes.frame().typed(FrameType.METADATA, labels));
    }

    private void assertIsRead(WireBytes wire) {
        assertThat(frames.reads(take(wire.buffer()))).isTrue();
    }

    private ByteBuf segment(RandomFrames source) {
        var messages = Stream.generate(source::callMessage).limit(3).toList();
        return codec.encode(List.of(new CallSegment(1, 2, 3, 4, messages)), ALLOCATOR);
    }

    private static Stream<Bytes> corpus(Function<RandomFrames, ByteBuf> encoder) {
        return LongStream.range(SEED, SEED + 200).mapToObj(seed -> take(encoder.apply(new RandomFrames(seed))));
    }

    private static Bytes take(ByteBuf wire) {
        Bytes bytes = Bytes.wrap(ByteBufUtil.getBytes(wire));
        wire.release();
        return bytes;
    }

    private static Mutations mutations(Function<ByteBuf, Object> reader) {
        return Mutations.of(input -> {
            int length = input.length();
            ByteBuf wire = length % 2 == 1 ? Unpooled.directBuffer(length) : Unpooled.buffer(length);
            try {
                return reader.apply(wire.writeBytes(input.asByteBuffer()));
            } catch (MalformedFrameException e) {
                assertThat(e.getMessage()).hasSizeBetween(5, 1000);
                return null;
            } finally {
                assertThat(List.of(wire.refCnt(), wire.readerIndex(), wire.writerIndex()))
                        .isEqualTo(List.of(1, 0, length));
                wire.release();
            }
        });
    }

    private List<Frame> readAgain(ByteBuf input) {
        List<Frame> read = codec.decode(input).frames();
        ByteBuf wire =
                Unpooled.wrappedBuffer(take(codec.encode(read, ALLOCATOR)).toArray());
        List<Frame> again = new FrameCodec().decode(wire).frames();
        assertThat(again).isEqualTo(read);
        assertThat(HeaderWireTest.headersOf(again)).isEqualTo(HeaderWireTest.headersOf(read));
        return again;
    }

    private byte[] garbage() {
        byte[] bytes = new byte[random.nextInt(300)];
        random.nextBytes(bytes);
        if (bytes.length > 5 && random.nextInt(4) != 0) {
            bytes[0] = 1;
            bytes[1] = (byte) (1 + random.nextInt(FrameType.STATE_CHUNK));
            bytes[2] = 0;
            bytes[3] = 0;
        }
        return bytes;
    }
}
