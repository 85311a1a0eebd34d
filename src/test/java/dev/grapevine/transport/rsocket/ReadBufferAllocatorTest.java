package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ReadBufferAllocatorTest {

    @Test
    @SuppressWarnings("deprecation") // Netty's handle
    void theSmallBufferIsReusedOnlyWhenFreeAndReleasedWithTheChannel() {
        EmbeddedChannel channel = new EmbeddedChannel();
        var reads = new ReadBufferAllocator(channel).newHandle();
        ByteBuf first = reads.allocate(UnpooledByteBufAllocator.DEFAULT).writeByte(1);
        ByteBuf meanwhile = reads.allocate(UnpooledByteBufAllocator.DEFAULT);
        assertThat(meanwhile).isNotSameAs(first);
        assertThat(meanwhile.release()).isTrue();
        first.release();

        assertThat(reads.allocate(UnpooledByteBufAllocator.DEFAULT)).isSameAs(first);
        assertThat(first.isReadable()).isFalse();
        channel.finish();
        assertThat(first.release()).isTrue();
    }
}
