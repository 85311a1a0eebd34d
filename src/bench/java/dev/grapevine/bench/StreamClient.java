package dev.grapevine.bench;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A client of server-sent events that keeps account of the numbered messages of {@link StreamHost}, across connections. */
@NullMarked
final class StreamClient {

    private final boolean reads;
    private final LongConsumer latencies;
    private final BitSet received = new BitSet();
    private int repeats;
    private int resets;
    private String cursor = "";
    private boolean isOpen;
    private volatile @Nullable Channel channel;

    /**
     * Creates a client that is not connected yet.
     *
     * @param reads false to stop reading after the first event
     * @param latencies takes the nanoseconds since each message was published
     */
    StreamClient(boolean reads, LongConsumer latencies) {
        this.reads = reads;
        this.latencies = latencies;
    }

    /** Connects without waiting, and resumes after the last event. */
    synchronized void connect(Bootstrap bootstrap, int port, String path) {
        isOpen = false;
        HttpRequest request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path);
        request.headers().set("Host", Placement.HOST).set("Accept", "text/event-stream");
        if (!cursor.isEmpty()) {
            request.headers().set("Last-Event-ID", cursor);
        }
        channel = bootstrap
                .clone()
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel opened) {
                        opened.pipeline().addLast(new HttpClientCodec(), new EventReader());
                    }
                })
                .connect(Placement.HOST, port)
                .addListener(
                        (ChannelFutureListener) connected -> connected.channel().writeAndFlush(request))
                .channel();
    }

    private final class EventReader extends SimpleChannelInboundHandler<HttpContent> {

        private final StringBuilder text = new StringBuilder();

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpContent content) {
            text.append(content.content().toString(StandardCharsets.US_ASCII));
            for (int end = text.indexOf("\n\n"); end >= 0; end = text.indexOf("\n\n")) {
                onEvent(text.substring(0, end));
                text.delete(0, end + 2);
                context.channel().config().setAutoRead(reads);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
            System.err.println("A client failed: " + error);
            context.close();
        }
    }

    private synchronized void onEvent(String event) {
        isOpen = true;
        for (String line : event.replace(": ", ":").split("\n")) { // Spring 7.1 adds the space
            if (line.startsWith("id:")) {
                cursor = line.substring("id:".length());
            } else if (line.equals("event:reset")) {
                resets++;
            } else if (line.startsWith("data:{")) {
                int number = (int) field(line, "\"number\":");
                repeats += received.get(number) ? 1 : 0;
                received.set(number);
                latencies.accept(System.nanoTime() - field(line, "\"publishedNanos\":"));
            }
        }
    }

    private static long field(String json, String name) {
        int start = json.indexOf(name) + name.length();
        return Long.parseLong(json, start, json.indexOf(',', start), 10);
    }

    /** Whether the last connection has delivered an event. */
    synchronized boolean isOpen() {
        return isOpen;
    }

    boolean isDisconnected() {
        return channel == null || !channel.isOpen();
    }

    synchronized boolean has(int number) {
        return received.get(number);
    }

    /** How many of the numbers from {@code from} up to, but excluding, {@code to} have not arrived. */
    synchronized int missing(int from, int to) {
        return to - from - received.get(from, to).cardinality();
    }

    synchronized int repeats() {
        return repeats;
    }

    synchronized int resets() {
        return resets;
    }

    void close() {
        if (channel != null) {
            channel.close();
        }
    }
}
