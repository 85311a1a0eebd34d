package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.transport.LaneScheduler;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.wire.FrameCodec;
import dev.grapevine.wire.Hello;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rsocket.Payload;
import io.rsocket.core.RSocketConnector;
import io.rsocket.frame.FrameHeaderCodec;
import io.rsocket.frame.FrameLengthCodec;
import io.rsocket.frame.PayloadFrameCodec;
import io.rsocket.frame.RequestNFrameCodec;
import io.rsocket.frame.decoder.PayloadDecoder;
import io.rsocket.util.EmptyPayload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.reactivestreams.Subscription;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** What becomes of a batch between its lane and the socket, on a channel without one. */
class RSocketLinkSendTest {

    private static final Origin ORIGIN = new Origin(new MemberId(1, 2), 3);
    private static final Hello PEER =
            new Hello("grapes", 1, 1, new Member(ORIGIN, "peer", new Address("127.0.0.1", 7), "", Map.of()));
    private static final int CREDIT = 1000;
    private static final int PREFIX_BYTES = FrameLengthCodec.FRAME_LENGTH_SIZE + FrameHeaderCodec.size();
    private static final ByteBufAllocator HEAP = new UnpooledByteBufAllocator(false, true);

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final SharedCodec codec = new SharedCodec();
    private final List<RejectReason> rejected = new ArrayList<>();
    private final Dialler dialler = new Dialler(channel).open();
    private final PeerConnection connection = dialler.connection;
    private final RSocketLink link = dialler.link;

    /** The dialler's end of a link, with RSocket-Java between its lanes and a channel. */
    private final class Dialler {
        private final PeerConnection connection;
        private final RSocketLink link;

        Dialler(Channel on) {
            connection = new PeerConnection(
                    on, LinkLimits.defaults(), true, (reason, detail) -> rejected.add(reason), opened -> {});
            link = new RSocketLink(connection, PEER, LinkLimits.defaults(), codec, Schedulers.immediate(), () -> 0);
        }

        /** Opens the lanes, without credit. Runs on the channel's event loop. */
        Dialler open() {
            connection.admit();
            connection.lanesOpened();
            RSocketConnector.create()
                    .keepAlive(Duration.ofNanos(1), Duration.ofNanos(1))
                    .payloadDecoder(PayloadDecoder.ZERO_COPY)
                    .connect(() -> Mono.just(connection))
                    .subscribe(rsocket -> {
                        rsocket.requestResponse(EmptyPayload.INSTANCE).subscribe(Payload::release);
                        StreamIds.LANES.forEach(lane ->
                                rsocket.requestChannel(link.sender(lane)).subscribe(link.receiver(lane)));
                    });
            read(PayloadFrameCodec.encode(HEAP, StreamIds.WELCOME, false, true, true, null, Unpooled.EMPTY_BUFFER));
            return this;
        }

        void read(ByteBuf frame) {
            connection.channelRead(null, FrameLengthCodec.encode(HEAP, frame.readableBytes(), frame));
        }

        void grant(Lane lane) {
            read(RequestNFrameCodec.encode(HEAP, StreamIds.of(lane), CREDIT));
        }

        void readBatch(Lane lane, List<Frame> batch) {
            ByteBuf data = new FrameCodec().encode(batch, HEAP);
            read(PayloadFrameCodec.encode(HEAP, StreamIds.of(lane), false, false, true, null, data));
        }

        void send(Lane lane, Flux<List<Frame>> batches) {
            link.send(lane, batches).subscribe();
            grant(lane);
        }
    }

    @BeforeEach
    void discardTheHandshake() {
        channel.runPendingTasks();
        channel.releaseOutbound();
    }

    @AfterEach
    void stop() {
        codec.forget();
        channel.finishAndReleaseAll();
    }

    private static List<Frame> batch(int length) {
        return List.of(new Publications(ORIGIN, "chat", 1, List.of(Bytes.wrap(new byte[length]))));
    }

    /** How long a message has to be for a wire frame of so many bytes. */
    private int messageFor(int wireBytes) {
        ByteBuf encoded = codec.encode(batch(wireBytes), channel.alloc());
        int around = encoded.readableBytes() - wireBytes;
        encoded.release();
        return wireBytes - around;
    }

    @ParameterizedTest
    @EnumSource(Lane.class)
    void onlyMessagesThatSomebodyWaitsForGoBeforeTheTurnOfTheEventLoopEnds(Lane lane) throws Exception {
        try (WatchedChannel watched = new WatchedChannel()) {
            Dialler there = new Dialler(watched.channel());
            watched.turn(there::open);
            List<String> flushes = watched.turn(() -> there.send(lane, Flux.just(batch(10), batch(11)))).stream()
                    .map(seen -> seen.equals("|") ? seen : "written")
                    .toList();

            boolean urgent = lane == Lane.DATA || lane == Lane.CRITICAL;
            assertThat(flushes)
                    .isEqualTo(urgent ? List.of("written", "|", "written", "|") : List.of("written", "written", "|"));
        }
    }

    @Test
    void aWireFrameOfTheGreatestLengthIsSentAndALongerOneIsCountedAndLetGo() {
        int longest = messageFor(LinkLimits.defaults().maxFrameBytes());

        dialler.send(Lane.DATA, Flux.just(batch(longest)));
        assertThat(rejected).isEmpty();
        ByteBuf sent = channel.readOutbound();
        assertThat(sent.readableBytes())
                .isEqualTo(PREFIX_BYTES + LinkLimits.defaults().maxFrameBytes());
        assertThat(sent.getMedium(0)).isEqualTo(sent.readableBytes() - FrameLengthCodec.FRAME_LENGTH_SIZE);
        sent.release();

        dialler.send(Lane.CRITICAL, Flux.just(batch(longest + 1)));
        channel.runPendingTasks();
        assertThat(rejected).containsExactly(RejectReason.OVERSIZED_FRAME);
        assertThat(channel.outboundMessages()).isEmpty();
    }

    @Test
    void whatIsSentAfterTheConnectionWasLostIsLetGo() {
        List<Frame> batch = batch(10);
        ByteBuf shared = codec.encode(batch, HEAP);
        dialler.send(Lane.DATA, Flux.just(batch).doOnNext(requested -> link.close()));

        assertThat(shared.refCnt()).as("the codec's, and this test's").isEqualTo(2);
        assertThat(connection.end().loss()).isEqualTo(LinkLoss.LOCAL);
        shared.release();
    }

    @Test
    void aBufferThatCannotBeHadEndsThisLinkAndNothingIsThrown() {
        channel.config().setAllocator(new NoBuffers());
        link.send(Lane.DATA, Flux.just(batch(10), batch(11))).subscribe();
        assertThatCode(() -> link.granted(Lane.DATA, CREDIT)).doesNotThrowAnyException();

        assertThat(connection.end().loss()).isEqualTo(LinkLoss.LOCAL);
        assertThat(channel.isOpen()).isFalse();
        assertThat(rejected).isEmpty();
    }

    @Test
    void creditThatFindsNoBufferEndsThisLinkAndNothingIsThrown() {
        channel.config().setAllocator(new NoBuffers());
        assertThatCode(() -> link.grant(Lane.DATA, CREDIT)).doesNotThrowAnyException();

        assertThat(connection.end().loss()).isEqualTo(LinkLoss.LOCAL);
    }

    @Test
    void aPublisherThatThrowsWhenItIsAskedHoldsUpNoOtherLane() {
        Flux<List<Frame>> broken = Flux.from(subscriber -> subscriber.onSubscribe(new Subscription() {
            @Override
            public void request(long n) {
                throw new OutOfMemoryError("provoked");
            }

            @Override
            public void cancel() {}
        }));
        link.send(Lane.CONTROL, broken).subscribe();
        link.send(Lane.DATA, Flux.just(batch(10))).subscribe();
        assertThatThrownBy(() -> link.granted(Lane.CONTROL, CREDIT)).isInstanceOf(OutOfMemoryError.class);
        link.granted(Lane.DATA, CREDIT);
        channel.runPendingTasks();

        assertThat(channel.outboundMessages()).hasSize(1);
    }

    /** A flush that makes room tells so, on the stack of the very send that flushed. */
    @Test
    void aFlushThatMakesRoomForMoreSendsItInTurn() {
        List<Integer> order = new ArrayList<>();
        channel.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) throws Exception {
                super.flush(context);
                connection.channelWritabilityChanged(context);
            }
        });
        link.send(Lane.DATA, Flux.range(1, 20).doOnNext(order::add).map(RSocketLinkSendTest::batch))
                .subscribe();
        channel.eventLoop().execute(() -> dialler.grant(Lane.DATA));
        channel.runPendingTasks();

        assertThat(order).hasSize(20);
        assertThat(channel.outboundMessages().stream()
                        .map(sent -> ((ByteBuf) sent).readableBytes())
                        .toList())
                .isSorted()
                .hasSize(20);
    }

    @Test
    void aFrameWhoseLengthFindsNoBufferIsLetGo() {
        ByteBuf frame = RequestNFrameCodec.encode(UnpooledByteBufAllocator.DEFAULT, 7, 5);
        channel.config().setAllocator(new NoBuffers());

        assertThatThrownBy(() -> connection.sendFrame(7, frame)).isInstanceOf(OutOfMemoryError.class);

        assertThat(frame.refCnt()).isZero();
    }

    @Test
    void creditLeavesInOneFlushWithTheReply() throws Exception {
        try (WatchedChannel watched = new WatchedChannel()) {
            Dialler there = new Dialler(watched.channel());
            watched.turn(() -> there.open().send(Lane.DATA, there.link.receive().map(request -> batch(1))));

            List<String> seen = watched.turn(() -> there.readBatch(Lane.DATA, batch(LaneScheduler.GRANT_BYTES)));

            assertThat(seen).hasSize(3).startsWith("00000a00000007200000000001").endsWith("|");
        }
    }

    @Test
    void batchesThatArrivedBeforeTheCloseAreStillDelivered() {
        dialler.readBatch(Lane.DATA, batch(10));
        dialler.readBatch(Lane.CONTROL, batch(11));
        connection.end().notifyClosed();

        StepVerifier.create(link.receive()).expectNext(batch(10), batch(11)).verifyComplete();
    }

    @Test
    void aFrameHeaderThatFindsNoBufferEndsThisLinkAndBlamesNoPeer() {
        List<Frame> batch = batch(10);
        codec.encode(batch, HEAP).release(); // cached, so RSocket-Java's header is the first allocation
        link.send(Lane.DATA, Flux.just(batch)).subscribe();
        channel.config().setAllocator(new NoBuffers());

        dialler.grant(Lane.DATA);

        assertThat(connection.end().loss()).isEqualTo(LinkLoss.LOCAL);
        assertThat(rejected).isEmpty();
    }
}
