package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.frame.CallSegment;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.PathMetrics;
import dev.grapevine.protocol.frame.Relayed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Headers are the last fields of publications, announcements and calls, and are left out if there are none. */
class HeaderWireTest {

    private static final Origin ORIGIN = new Origin(new MemberId(1, 2), 3);
    private static final Bytes PAYLOAD = Bytes.utf8("x");
    private static final Bytes HEADERS = Headers.of("a", "b").toBytes();
    private static final Bytes FULL =
            Headers.of("a", "b".repeat(Headers.MAX_BYTES - 5)).toBytes();

    private final FrameCodec codec = new FrameCodec();

    /** The headers of all messages in these frames. The equality of payloads ignores them. */
    static List<Bytes> headersOf(List<Frame> frames) {
        return frames.stream().flatMap(HeaderWireTest::headersOf).toList();
    }

    private static Stream<Bytes> headersOf(Frame frame) {
        if (frame instanceof Publications run) {
            return run.payloads().stream().map(HeaderedBytes::headersOf);
        } else if (frame instanceof Announcement announcement) {
            return Stream.of(announcement.headers());
        } else if (frame instanceof Relayed relayed) {
            return headersOf(relayed.frame());
        } else if (frame instanceof CallSegment segment) {
            return segment.messages().stream()
                    .filter(CallMessage.Call.class::isInstance)
                    .map(call -> HeaderedBytes.headersOf(((CallMessage.Call) call).payload()));
        }
        return Stream.empty();
    }

    @Test
    void eachMessageComesBackWithItsOwnHeaders() {
        for (long seed = 1; seed <= TestScale.seeds(300); seed++) {
            List<Frame> frames = new RandomFrames(seed).oneOfEach();

            assertThat(headersOf(throughTheWire(frames))).as("seed %d", seed).isEqualTo(headersOf(frames));
        }
        assertThat(headersOf(new RandomFrames(1).oneOfEach())).anyMatch(headers -> headers.length() > 0);
    }

    @Test
    void messagesWithoutHeadersTakeTheBytesThatTheyTookBefore() {
        assertThat(encode(run(PAYLOAD, PAYLOAD))).isEqualTo(bytesOf(frame(FrameType.PUBLICATIONS, runOfTwo())));
        assertThat(encode(announcement(Bytes.EMPTY))).isEqualTo(bytesOf(frame(FrameType.ANNOUNCEMENT, announced())));
        assertThat(encode(segment(HeaderedBytes.of(PAYLOAD, Bytes.EMPTY)))).isEqualTo(bytesOf(segment(called())));
    }

    @Test
    void headersFollowAllFieldsThatOlderMembersRead() {
        Bytes headed = HeaderedBytes.of(PAYLOAD, HEADERS);

        assertThat(encode(run(PAYLOAD, headed)))
                .isEqualTo(bytesOf(withBlock(WireBytes.part().raw(0).text("\0\1a\0\1b"))));
        assertThat(encode(announcement(HEADERS)))
                .isEqualTo(bytesOf(frame(FrameType.ANNOUNCEMENT, announced().text("\0\1a\0\1b"))));
        assertThat(encode(segment(headed))).isEqualTo(bytesOf(segment(called().text("\0\1a\0\1b"))));
    }

    @Test
    void theLargestHeadersAndFieldsTakeNoMoreBytesThanTheSizeSays() {
        long most = Long.MAX_VALUE;
        Origin origin = new Origin(new MemberId(1, 2), most);
        String name = "漢".repeat(DisseminationFrame.MAX_NAME_LENGTH);
        PathMetrics way = new PathMetrics(PathMetrics.MAX_HOPS, PathMetrics.MAX_MICROS);
        Bytes large = HeaderedBytes.of(Bytes.wrap(new byte[1 << 21]), FULL);
        List<Bytes> mostlyWithout = new ArrayList<>(Collections.nCopies(DisseminationFrame.MAX_PAYLOADS, PAYLOAD));
        mostlyWithout.set(7, large);
        CallMessage call = new CallMessage.Call(
                most, new CallName(true, name), most, CallMessage.MAX_DEMAND, Integer.MAX_VALUE, large);

        for (Frame frame : List.of(
                new Publications(origin, name, most, List.of(large), way),
                new Publications(origin, name, most, mostlyWithout, way),
                new Announcement(origin, name, most, Integer.MAX_VALUE, way, FULL),
                new CallSegment(most, most, most, most, List.of(call, call, call)))) {
            assertThat(encode(frame).length - 1).isLessThanOrEqualTo(frame.size());
            assertThat(headersOf(throughTheWire(List.of(frame)))).isEqualTo(headersOf(List.of(frame)));
        }
    }

    @Test
    void aBlockThatDoesNotMatchThePayloadsIsRefused() {
        assertRefused(withBlock(WireBytes.part()));
        assertRefused(withBlock(WireBytes.part().raw(0)));
        assertRefused(withBlock(WireBytes.part().raw(0, 9, 0, 1, 'a')));
        assertRefused(frame(FrameType.PUBLICATIONS, runOfTwo().raw(0, 0)));
        assertRefused(frame(FrameType.PUBLICATIONS, runOfTwo().raw(0, 0, 9, 0, 0)));
    }

    @Test
    void malformedOrOversizedHeadersAreRefusedInEachFrame() {
        String oversized = "\0\1a\40\0" + "x".repeat(0x2000);
        for (String headers : List.of("\0", "\0\1a", "\0\0\0\0", "\0\1b\0\0\0\1a\0\0", oversized)) {
            assertRefused(withBlock(WireBytes.part().raw(0).text(headers)));
            assertRefused(frame(FrameType.ANNOUNCEMENT, announced().text(headers)));
            assertRefused(segment(called().text(headers)));
        }
    }

    @Test
    void headersThatReachBeyondTheirFrameAreRefused() {
        assertRefused(frame(FrameType.ANNOUNCEMENT, announced().raw(6, 0, 1, 'a', 0, 1))
                .raw('b'));
        assertRefused(segment(called().raw(6, 0, 1, 'a', 0, 1)).raw('b'));
    }

    private void assertRefused(WireBytes wire) {
        assertThatThrownBy(() -> codec.decode(wire.buffer())).isInstanceOf(MalformedFrameException.class);
    }

    private static Publications run(Bytes... payloads) {
        return new Publications(ORIGIN, "t", 1, List.of(payloads));
    }

    private static WireBytes runOfTwo() {
        WireBytes payloads = WireBytes.part().text("x").text("x");
        return WireBytes.part().origin().text("t").raw(1, 2).block(payloads).raw(0, 0);
    }

    private static WireBytes withBlock(WireBytes headers) {
        return frame(FrameType.PUBLICATIONS, runOfTwo().block(headers));
    }

    private static Announcement announcement(Bytes headers) {
        return new Announcement(ORIGIN, "t", 1, 100_000, PathMetrics.NONE, headers);
    }

    private static WireBytes announced() {
        return WireBytes.part().origin().text("t").raw(1).number(100_000).raw(0, 0);
    }

    private static CallSegment segment(Bytes payload) {
        return new CallSegment(
                1, 2, 3, 4, List.of(new CallMessage.Call(9, new CallName(false, "s"), 0, 1, 0, payload)));
    }

    private static WireBytes segment(WireBytes call) {
        return frame(FrameType.CALL_SEGMENT, WireBytes.part().raw(1, 2, 3, 4, 1).typed(5, call));
    }

    private static WireBytes called() {
        return WireBytes.part().raw(9, 0).text("s").raw(0, 1, 0).text("x");
    }

    private static WireBytes frame(int type, WireBytes body) {
        return WireBytes.frame().typed(type, body);
    }

    private static byte[] bytesOf(WireBytes wire) {
        return ByteBufUtil.getBytes(wire.buffer());
    }

    private List<Frame> throughTheWire(List<Frame> frames) {
        return codec.decode(Unpooled.wrappedBuffer(encode(frames.toArray(Frame[]::new))))
                .frames();
    }

    private byte[] encode(Frame... frames) {
        ByteBuf wire = codec.encode(List.of(frames), UnpooledByteBufAllocator.DEFAULT);
        byte[] bytes = ByteBufUtil.getBytes(wire);
        wire.release();
        return bytes;
    }
}
