package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.Frame;
import io.netty.buffer.AdaptiveByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** With every kind of allocator that a user may have chosen. */
@ParameterizedClass
@MethodSource("allocators")
class SharedCodecTest {

    private static final Origin ORIGIN = new Origin(new MemberId(1, 2), 3);

    private final SharedCodec codec = new SharedCodec();
    private final List<ByteBuf> given = new ArrayList<>();
    private final ByteBufAllocator allocator;

    SharedCodecTest(ByteBufAllocator below) {
        this.allocator = (ByteBufAllocator) Proxy.newProxyInstance(
                SharedCodecTest.class.getClassLoader(),
                new Class<?>[] {ByteBufAllocator.class},
                (proxy, method, args) -> {
                    Object result = method.invoke(below, args);
                    if (result instanceof ByteBuf buffer) {
                        given.add(buffer);
                    }
                    return result;
                });
    }

    static Stream<ByteBufAllocator> allocators() {
        return Stream.of(
                new UnpooledByteBufAllocator(false),
                new PooledByteBufAllocator(true),
                new AdaptiveByteBufAllocator(true));
    }

    @AfterEach
    void nothingIsLeft() {
        codec.forget();
        assertThat(given).allMatch(buffer -> buffer.refCnt() == 0);
    }

    private static Frame run(long sequence, int length) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) sequence);
        return new Publications(ORIGIN, "chat", sequence, List.of(Bytes.wrap(bytes)));
    }

    private List<Frame> decoded(ByteBuf bytes) {
        return codec.decode(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(bytes))).frames();
    }

    @Test
    void aBatchForSeveralLinksIsEncodedOnceAndEachReadsItForItself() {
        List<Frame> batch = List.of(run(1, 10), run(2, 10));
        ByteBuf one = codec.encode(batch, allocator);
        ByteBuf other = codec.encode(List.copyOf(batch), allocator);

        assertThat(given).as("buffers").hasSize(1);
        one.skipBytes(5);
        one.release();
        assertThat(given.get(0).refCnt()).as("the codec's, and the other's").isEqualTo(2);
        assertThat(decoded(other)).isEqualTo(batch);
        other.release();
    }

    @Test
    void theNextBatchHasBytesOfItsOwnWhileTheOneBeforeWaitsForASocket() {
        Frame first = run(1, 10);
        Frame second = run(2, 10);
        ByteBuf waiting = codec.encode(List.of(first), allocator);
        ByteBuf next = codec.encode(List.of(first, second), allocator);
        ByteBuf last = codec.encode(List.of(second), allocator);

        assertThat(decoded(waiting)).containsExactly(first);
        assertThat(decoded(next)).containsExactly(first, second);
        assertThat(decoded(last)).containsExactly(second);
        List.of(waiting, next, last).forEach(ByteBuf::release);
    }

    @Test
    void whatIsLongIsNotKept() {
        List<Frame> batch = List.of(run(1, 300_000));
        ByteBuf one = codec.encode(batch, allocator);

        assertThat(one.release()).isTrue();
    }

    @Test
    void afterABatchThatCannotBeEncodedItGoesOn() {
        Frame wrong = new Publications(ORIGIN, "chat", -1, List.of(Bytes.EMPTY));
        assertThat(catchThrowable(() -> codec.encode(List.of(wrong), allocator)))
                .isInstanceOf(IllegalArgumentException.class);
        ByteBuf one = codec.encode(List.of(run(1, 10)), allocator);
        assertThat(decoded(one)).containsExactly(run(1, 10));
        one.release();
    }

    @Test
    void eachLinkGetsTheWholeBatchHoweverMuchTheOthersHaveWritten() {
        List<Frame> batch = List.of(run(1, 10));
        codec.encode(batch, allocator).skipBytes(20).release();
        ByteBuf second = codec.encode(batch, allocator);
        assertThat(decoded(second)).isEqualTo(batch);
        ByteBuffer pending = second.internalNioBuffer(0, second.readableBytes());
        pending.get(new byte[5]);
        second.skipBytes(5);

        ByteBuf third = codec.encode(batch, allocator);
        third.internalNioBuffer(0, third.readableBytes()).get();
        allocator.buffer().writeBytes(third, 0, third.readableBytes()).release();

        assertThat(decoded(third)).isEqualTo(batch);
        assertThat(second.readerIndex()).isEqualTo(5);
        assertThat(pending).isEqualTo(second.nioBuffer());
        second.release();
        third.release();
    }
}
