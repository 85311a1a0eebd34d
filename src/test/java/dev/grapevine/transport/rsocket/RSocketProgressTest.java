package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.transport.Link;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.rsocket.frame.FrameType;
import io.rsocket.frame.KeepAliveFrameCodec;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NullMarked
@Tag("real-time")
class RSocketProgressTest {

    private final Semaphore progress = new Semaphore(0);

    private void watch(Link link) {
        ((RSocketLink) link)
                .connection()
                .channel()
                .eventLoop()
                .submit(() -> link.onProgress(progress::release))
                .syncUninterruptibly()
                .getNow();
    }

    @Test
    void theReceiverOfAnIncompleteFrameReportsAndAcknowledgesIt() throws IOException, InterruptedException {
        try (Node white = Node.named("white");
                Node red = Node.named("red");
                RawPeer peer = new RawPeer(white)) {
            peer.shakeHands(red);
            Link link = white.nextAccepted();
            watch(link);

            peer.socket.getOutputStream().write(new byte[] {1, 0, 0}); // a length of 64 KiB
            for (int bytes = 0; !progress.tryAcquire(2, 10, TimeUnit.MILLISECONDS); bytes++) {
                assertThat(bytes).isLessThan(1000);
                peer.socket.getOutputStream().write(0);
            }
            peer.socket.shutdownOutput();

            assertThat(peer.countUntilEnd(FrameType.KEEPALIVE)).isPositive();
        }
    }

    @Test
    void theSenderReportsTheAcknowledgement() throws IOException, InterruptedException {
        try (Node white = Node.named("white");
                Node red = Node.named("red");
                RawPeer peer = new RawPeer(white)) {
            peer.shakeHands(red);
            watch(white.nextAccepted());

            peer.send(KeepAliveFrameCodec.encode(
                    ByteBufAllocator.DEFAULT, false, 0, Unpooled.wrappedBuffer(new byte[] {1})));

            assertThat(progress.tryAcquire(Node.PATIENCE.toMillis(), TimeUnit.MILLISECONDS))
                    .isTrue();
            assertThat(white.rejections).isEmpty();
        }
    }
}
