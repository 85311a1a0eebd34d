package dev.grapevine.transport.rsocket;

import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.tls.Distrust;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.rsocket.tls.TlsFailure;
import dev.grapevine.wire.HelloCodec;
import dev.grapevine.wire.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.rsocket.DuplexConnection;
import io.rsocket.RSocketErrorException;
import io.rsocket.exceptions.RejectedSetupException;
import io.rsocket.frame.ErrorFrameCodec;
import io.rsocket.frame.FrameHeaderCodec;
import io.rsocket.frame.FrameType;
import io.rsocket.frame.KeepAliveFrameCodec;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.netty.NettyPipeline;

/**
 * The adapter between Netty and RSocket-Java for one TCP connection. It replaces RSocket-Java's
 * {@code TcpDuplexConnection}, for the reasons in the {@linkplain dev.grapevine.transport.rsocket package comment}.
 *
 * <p>Confined to the event loop, unless a method states otherwise.
 */
final class PeerConnection extends ChannelInboundHandlerAdapter implements DuplexConnection {

    private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);

    /** The maximum frame size during the handshake: a hello plus RSocket's framing. */
    private static final int HANDSHAKE_LIMIT = HelloCodec.MAX_HELLO_BYTES + 1024;

    /** KEEPALIVE data that acknowledges part of a frame, without the need for credit. Probes have no data. */
    private static final byte[] PROGRESS = {1};

    private final Channel channel;
    private final LinkLimits limits;
    private final boolean dialled;
    private final BiConsumer<RejectReason, String> rejected;
    private final Consumer<PeerConnection> opened;
    private final FrameSplitter splitter;
    private final ProtocolGuard guard;

    /** Needs no buffer: RSocket-Java subscribes with unbounded demand before the first frame. */
    private final Sinks.Many<ByteBuf> frames = Sinks.unsafe().many().multicast().directBestEffort();

    private final OutboundFrames output;
    private final CloseNotifier end;
    private final KeepAlive keepAlive;
    private final TlsSession tls;
    private String peer = "an unconnected peer";
    private Runnable begin = () -> {};
    private Runnable writable = () -> {};
    private Runnable progress = () -> {};
    private @Nullable ProgressReporter reporter;

    /**
     * Creates a connection, which must be installed before the channel becomes active.
     *
     * @param dialled whether this side opened the connection
     * @param rejected receives each rejection
     * @param opened called when the channel becomes active
     */
    PeerConnection(
            Channel channel,
            LinkLimits limits,
            boolean dialled,
            BiConsumer<RejectReason, String> rejected,
            Consumer<PeerConnection> opened) {
        this.channel = channel;
        this.limits = limits;
        this.dialled = dialled;
        this.rejected = rejected;
        this.opened = opened;
        this.end = new CloseNotifier(channel);
        end.then(frames::tryEmitComplete);
        this.output = new OutboundFrames(channel, limits);
        this.splitter = new FrameSplitter(dialled, HANDSHAKE_LIMIT, this::frameRead, this::abort);
        this.guard = new ProtocolGuard(dialled);
        this.keepAlive =
                new KeepAlive(limits, dialled, channel, () -> sendKeepAlive(true, Unpooled.EMPTY_BUFFER), this::close);
        this.tls = new TlsSession(channel, this);
    }

    void install() {
        channel.config().setRecvByteBufAllocator(new ReadBufferAllocator(channel));
        channel.pipeline().addBefore(NettyPipeline.ReactiveBridge, "grapevine.peer", this);
    }

    /** Returns the TLS state of this connection, which may be plaintext. */
    TlsSession tls() {
        return tls;
    }

    /**
     * Records a failed TLS handshake. The peer learns of the failure from TLS itself.
     *
     * @return false if the connection has already ended for another reason
     */
    boolean untrusted(String detail) {
        boolean isFirst = end.refusal() == null && !end.isDone();
        if (isFirst) {
            end.refused(new Refusal(DialFailure.NOT_TRUSTED, detail));
            rejected(RejectReason.NOT_TRUSTED, detail);
        }
        return isFirst;
    }

    /** Sends a {@code NOT_TRUSTED} refusal to the peer and closes the connection. */
    void refuse(String problem) {
        rejected(RejectReason.NOT_TRUSTED, problem);
        Refusal refusal = new Refusal(DialFailure.NOT_TRUSTED, problem);
        end.refused(refusal);
        sendErrorAndClose(new RejectedSetupException(HelloCodec.encodeRefusal(refusal)));
    }

    boolean dialled() {
        return dialled;
    }

    /** Returns the peer's network address, for messages. */
    String peer() {
        return peer;
    }

    Channel channel() {
        return channel;
    }

    /** Sets the action to run when the dialler's SETUP frame arrives. */
    void onSetup(Runnable action) {
        begin = action;
    }

    /** Sets the action to run when the socket becomes writable again. */
    void onWritable(Runnable action) {
        writable = action;
    }

    /** Sets the action to run while either end receives parts of frames, and starts to acknowledge them. */
    void onProgress(Runnable action, LongSupplier nanos) {
        progress = action;
        reporter = new ProgressReporter(nanos, () -> {
            keepAlive.heard();
            if (isWritable()) {
                sendKeepAlive(false, Unpooled.wrappedBuffer(PROGRESS));
            }
            action.run();
        });
    }

    /** Raises the frame size limit to its full value, once the peer's hello is accepted. */
    void admit() {
        splitter.limit(limits.maxFrameBytes() + RSocketLink.HEADER_ALLOWANCE);
    }

    void lanesOpened() {
        guard.lanesOpened();
    }

    KeepAlive keepAlive() {
        return keepAlive;
    }

    boolean isWritable() {
        return !end.isDone() && channel.isWritable();
    }

    boolean isOpen() {
        return !end.isDone() && channel.isActive();
    }

    /** Returns the close state and its listeners. */
    CloseNotifier end() {
        return end;
    }

    /** Closes the connection immediately. Only the first cause is recorded. Safe to call from any thread. */
    void close(LinkLoss cause) {
        onLoop(() -> {
            end.markClosed(cause);
            var unused = (end.refusal() == null ? tls.closer() : channel).close();
        });
    }

    /** Counts a protocol violation by the peer and closes the connection. */
    void abort(RejectReason reason, String detail) {
        if (!end.isDone()) {
            rejected.accept(reason, detail + " from " + peer);
            if (detail.equals(FrameSplitter.TLS_HELLO)) {
                tls.reportUnexpectedTls();
            }
            close(LinkLoss.MALFORMED);
        }
    }

    /** Counts input from the peer that was refused or skipped. */
    void rejected(RejectReason reason, String detail) {
        rejected.accept(reason, detail + " from " + peer);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        peer = String.valueOf(channel.remoteAddress());
        opened.accept(this);
        context.fireChannelActive();
        // The line above creates Reactor Netty's channel operations, which would read only on demand. Read continuously
        // instead: lane credit bounds the inbound data.
        channel.config().setAutoRead(true);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        try {
            splitter.read(read);
        } finally {
            read.release();
        }
    }

    private void frameRead(ByteBuf frame) {
        try {
            keepAlive.heard();
            if (reporter != null) {
                reporter.frameRead();
            }
            if (!end.isDone()) {
                receive(frame);
            }
        } catch (RuntimeException e) {
            abort(RejectReason.MALFORMED_FRAME, "a malformed RSocket frame (" + e + ")");
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (reporter != null && isOpen()) {
            reporter.readComplete(splitter.hasPartialFrame());
        }
    }

    private void receive(ByteBuf frame) {
        String violation = tls.isSecured() && ProtocolGuard.isConnectionError(frame) ? null : guard.check(frame);
        if (violation != null) {
            abort(RejectReason.MALFORMED_FRAME, violation);
            return;
        }
        FrameType type = FrameHeaderCodec.nativeFrameType(frame);
        if (FrameHeaderCodec.streamId(frame) != StreamIds.CONNECTION) {
            keepAlive.carried();
            frames.tryEmitNext(frame);
        } else if (type == FrameType.KEEPALIVE) {
            onKeepAlive(frame);
        } else if (type == FrameType.ERROR) {
            onRefusal(HelloCodec.decodeRefusal(ErrorFrameCodec.dataUtf8(frame)));
        } else {
            OutboundFrames.setKeepAlive(frame, Duration.ZERO, Duration.ZERO); // disables RSocket-Java's timer
            begin.run();
            frames.tryEmitNext(frame);
        }
    }

    private void onKeepAlive(ByteBuf frame) {
        keepAlive.confirmed();
        ByteBuf data = KeepAliveFrameCodec.data(frame);
        // Do not answer a peer that is not reading, so that the write queue stays bounded.
        if (KeepAliveFrameCodec.respondFlag(frame) && channel.isWritable()) {
            sendKeepAlive(false, data.retain());
        } else if (data.isReadable()) {
            progress.run();
        }
    }

    private void sendKeepAlive(boolean respond, ByteBuf data) {
        sendFrame(StreamIds.CONNECTION, KeepAliveFrameCodec.encode(alloc(), respond, 0, data));
    }

    private void onRefusal(Refusal received) {
        if (received.failure() == DialFailure.NOT_TRUSTED) {
            tls.report(new TlsFailure(Distrust.OTHER, "the peer rejected this member: \"" + received.detail() + "\""));
        } else {
            end.refused(received);
        }
        close(LinkLoss.LOST);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (isWritable()) {
            writable.run();
        }
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        splitter.end();
        end.notifyClosed();
        context.fireChannelInactive();
    }

    /**
     * Closes the connection. A reset or a write after the peer closed counts as a normal close; other errors are
     * logged.
     */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!tls.failed(cause) && !(cause instanceof IOException)) {
            LOG.warn("Unexpected error on connection {}; closing it", channel, cause);
        }
        close(LinkLoss.LOST);
    }

    /** Safe to call from any thread. */
    @Override
    public void sendFrame(int streamId, ByteBuf frame) {
        if (!onLoop(() -> write(streamId, frame))) {
            frame.release();
        }
    }

    private void write(int streamId, ByteBuf frame) {
        if (streamId != StreamIds.CONNECTION) {
            keepAlive.carried();
        }
        if (end.isDone()) {
            frame.release();
        } else {
            output.write(frame);
        }
    }

    /**
     * Sends the error, half-closes the connection, and waits for the peer to close its side. A full close with unread
     * inbound bytes would make the kernel reset the connection and lose the error. If the peer does not close, the
     * handshake timeout does.
     */
    @Override
    public void sendErrorAndClose(RSocketErrorException error) {
        if (end.isDone()) {
            return;
        }
        ByteBuf frame = ErrorFrameCodec.encode(alloc(), StreamIds.CONNECTION, error);
        sendFrame(StreamIds.CONNECTION, frame);
        end.refusing();
        output.end();
    }

    /**
     * Closes gracefully: half-closes after the pending writes, ignores further input, and waits for the peer to close
     * its side. An immediate close would lose the queued writes, and also the kernel's send buffer as soon as the peer
     * sends anything.
     */
    void finish() {
        if (end.markClosed(LinkLoss.LOCAL) && !end.isRefusing()) {
            output.end();
        }
    }

    /** Runs a task on the event loop, inline if possible. Returns false if the transport, and so this connection, is closed. */
    boolean onLoop(Runnable task) {
        if (channel.eventLoop().inEventLoop()) {
            task.run();
            return true;
        }
        try {
            channel.eventLoop().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    @Override
    public Flux<ByteBuf> receive() {
        return frames.asFlux();
    }

    @Override
    public Mono<Void> onClose() {
        return end.channelClosed();
    }

    /** Called by RSocket-Java when it abandons the connection. */
    @Override
    public void dispose() {
        close(LinkLoss.LOST);
    }

    @Override
    public boolean isDisposed() {
        return !channel.isActive();
    }

    @Override
    public ByteBufAllocator alloc() {
        return channel.alloc();
    }

    @Override
    public SocketAddress remoteAddress() {
        return channel.remoteAddress();
    }
}
