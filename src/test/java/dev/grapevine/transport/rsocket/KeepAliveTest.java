package dev.grapevine.transport.rsocket;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.transport.LinkLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rsocket.frame.SetupFrameCodec;
import io.rsocket.util.EmptyPayload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The wake-ups, frames and timeouts of idle connections, in virtual time. */
class KeepAliveTest {

    private static final int STEP_MILLIS = 100;

    private final List<EmbeddedChannel> channels = new ArrayList<>();
    private final List<End> ends = new ArrayList<>();
    private final List<Member> nodes = new ArrayList<>();
    private final Member local = new Member(LinkLimits.defaults());
    private long now;

    @AfterEach
    void stop() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    @ParameterizedTest(name = "dialled: {0}")
    @CsvSource({"true, 4000", "false, 6000"})
    void aPeerThatDoesNotAnswerIsProbedAndThenSilent(boolean dialled, long firstProbe) {
        End end = local.open(dialled);
        pass(17_900);
        assertThat(end.sentAt).startsWith(firstProbe).endsWith(14_000L, 16_000L);
        assertThat(end.loss()).isNull();

        pass(100);
        assertThat(end.loss()).isEqualTo(LinkLoss.SILENT);
    }

    @Test
    void aProbeThatFailsEndsItsConnectionRatherThanTheTimer() {
        End broken = local.open(true);
        End other = local.open(true);
        broken.channel.config().setAllocator(new NoBuffers());
        pass(4_000);
        assertThat(broken.loss()).isEqualTo(LinkLoss.LOCAL);
        assertThat(broken.channel.isOpen()).isFalse();

        pass(14_000);
        assertThat(other.loss()).isEqualTo(LinkLoss.SILENT);
    }

    @Test
    void theTimerWakesOncePerIntervalForAllLinksAndEndsWithTheLast() {
        for (int i = 0; i < 19; i++) {
            link(local, new Member(LinkLimits.defaults()));
            pass(STEP_MILLIS);
        }
        pass(20_000);
        assertThat(local.wakeUps).isEqualTo(10);

        ends.forEach(end -> end.connection.close(LinkLoss.LOCAL));
        pass(20_000);
        assertThat(local.wakeUps).isEqualTo(10);

        End next = local.open(true);
        pass(18_000);
        assertThat(next.loss()).isEqualTo(LinkLoss.SILENT);
    }

    @ParameterizedTest(name = "timers {0} ms apart")
    @ValueSource(ints = {0, 100, 1_000, 1_900})
    void anIdleLinkCarriesOneProbeAndItsAnswerEveryTwoIntervals(int offset) {
        Member remote = new Member(LinkLimits.defaults());
        remote.open(false); // starts its timer
        pass(offset);
        End dialler = link(local, remote);
        pass(40_000);

        assertThat(dialler.sentAt)
                .isEqualTo(Stream.iterate(offset + 4_000L, at -> at + 4_000)
                        .limit(10)
                        .toList())
                .isEqualTo(dialler.peer.sentAt);
    }

    /** A stock RSocket server closes a connection without KEEPALIVE frames, whatever else arrives. */
    @Test
    void onlyTheDiallerProbesABusyLinkTwicePerSilenceTimeout() {
        End dialler = local.open(true);
        End acceptor = local.open(false);
        for (int second = 0; second < 30; second++) {
            dialler.connection.keepAlive().heard();
            acceptor.connection.keepAlive().heard();
            pass(1_000);
        }

        assertThat(dialler.sentAt).containsExactly(8_000L, 16_000L, 24_000L);
        assertThat(acceptor.sentAt).isEmpty();
    }

    @ParameterizedTest(name = "cut after {0} ms")
    @ValueSource(ints = {4_000, 5_000, 6_100, 7_900})
    void bothEndsCloseACutLinkAfterTwelveToEighteenSeconds(int cutAt) {
        Member remote = new Member(LinkLimits.defaults());
        remote.open(false);
        pass(1_900);
        End dialler = link(local, remote);
        End acceptor = dialler.peer;
        pass(cutAt);
        dialler.peer = null;
        acceptor.peer = null;

        pass(12_000);
        assertThat(dialler.loss()).isNull();
        assertThat(acceptor.loss()).isNull();
        pass(6_000);
        assertThat(dialler.loss()).isEqualTo(LinkLoss.SILENT);
        assertThat(acceptor.loss()).isEqualTo(LinkLoss.SILENT);
    }

    @ParameterizedTest(name = "silence timeout of {0} ms")
    @ValueSource(ints = {2_001, 15_000})
    void anAcceptorKeepsALinkWhoseDiallerProbesTooRarely(int silenceMillis) {
        End dialler = link(new Member(limits(60_000, 120_000)), new Member(limits(2_000, silenceMillis)));
        pass(40_000);

        assertThat(dialler.peer.loss()).isNull();
    }

    /** Links the local member with all others of a full mesh, and returns its ends. */
    private List<End> mesh(int others, boolean peersKnowTheSize) {
        local.otherMembers = others;
        List<End> own = new ArrayList<>();
        for (int i = 0; i < others; i++) {
            Member peer = new Member(LinkLimits.defaults());
            peer.otherMembers = peersKnowTheSize ? others : 0;
            own.add(i % 2 == 0 ? link(local, peer) : link(peer, local).peer);
        }
        pass(8_000);
        ends.forEach(end -> end.sentAt.clear());
        return own;
    }

    private static void cut(End end) {
        end.peer.peer = null;
        end.peer = null;
    }

    @ParameterizedTest(name = "{0} other members")
    @CsvSource({"15, 3.75", "16, 2", "64, 2", "256, 2"})
    void idleLinksShareOneBudgetAboveSixteenMembers(int others, double framesPerSecond) {
        List<End> own = mesh(others, true);
        pass(256_000);

        assertThat(own.stream().mapToInt(end -> end.sentAt.size()).sum() / 256.0)
                .isEqualTo(framesPerSecond);
        assertThat(ends).allMatch(end -> end.loss() == null);
    }

    @Test
    void peersWhoseLinksNeverRestKeepThem() {
        List<End> own = mesh(100, false);
        pass(60_000);

        assertThat(own).allMatch(end -> end.sentAt.size() >= 10);
        assertThat(ends).allMatch(end -> end.loss() == null);
    }

    @Test
    void aLinkWithTrafficIsClosedAsSoonAsInASmallCluster() {
        End busy = mesh(100, true).get(0);
        for (int frame = 0; frame < 4; frame++) {
            busy.connection.keepAlive().carried();
        }
        cut(busy);

        pass(18_000);
        assertThat(busy.loss()).isEqualTo(LinkLoss.SILENT);
    }

    @Test
    void aSingleSilentLinkIsClosedAfterItsRest() {
        End idle = mesh(100, true).get(0);
        cut(idle);

        pass(40_000);
        assertThat(idle.loss()).isNull();
        pass(20_000);
        assertThat(idle.loss()).isEqualTo(LinkLoss.SILENT);
    }

    @Test
    void threeSilentLinksEndTheRestOfAllOthers() {
        List<End> own = mesh(100, true);
        List<End> partitioned = own.subList(0, 50);
        partitioned.forEach(KeepAliveTest::cut);
        partitioned.subList(0, 3).forEach(end -> end.connection.keepAlive().wake()); // as unanswered probes do

        pass(26_000);
        assertThat(partitioned).allMatch(end -> end.loss() == LinkLoss.SILENT);
        assertThat(own.subList(50, 100)).allMatch(end -> end.loss() == null && end.sentAt.size() == 1);
    }

    private static LinkLimits limits(int intervalMillis, int silenceMillis) {
        LinkLimits base = LinkLimits.defaults();
        return new LinkLimits(
                base.maxFrameBytes(),
                base.maxBatchBytes(),
                base.framesInFlight(),
                base.maxBytesInFlight(),
                base.weights(),
                base.maxConnections(),
                base.maxHandshakes(),
                base.handshakeTimeout(),
                Duration.ofMillis(intervalMillis),
                Duration.ofMillis(silenceMillis));
    }

    /** Links two nodes, and returns the dialler's end. */
    private static End link(Member from, Member to) {
        End dialler = from.open(true);
        dialler.peer = to.open(false);
        dialler.peer.peer = dialler;
        return dialler;
    }

    private void pass(long millis) {
        for (long end = now + millis; now < end; ) {
            now += STEP_MILLIS;
            nodes.forEach(Member::advance);
            ends.forEach(End::transmit); // the probes
            ends.forEach(End::transmit); // their answers
        }
    }

    private EmbeddedChannel channel() {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        channels.add(channel);
        return channel;
    }

    private final class Member {
        private final EmbeddedChannel loop = channel();
        private final LinkLimits limits;
        private final KeepAliveTimer timer;
        private int wakeUps;
        private int otherMembers;

        Member(LinkLimits limits) {
            this.limits = limits;
            this.timer = new KeepAliveTimer(loop.eventLoop(), limits.keepAliveInterval(), () -> otherMembers);
            nodes.add(this);
        }

        End open(boolean dialled) {
            End end = new End(limits, dialled);
            timer.add(end.connection);
            return end;
        }

        void advance() {
            long untilDue = loop.runScheduledPendingTasks();
            loop.advanceTimeBy(STEP_MILLIS, TimeUnit.MILLISECONDS);
            if (untilDue >= 0 && untilDue <= TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS)) {
                wakeUps++;
            }
            loop.runScheduledPendingTasks();
        }
    }

    private final class End {
        private final EmbeddedChannel channel = channel();
        private final PeerConnection connection;
        private final List<Long> sentAt = new ArrayList<>();
        private End peer;

        End(LinkLimits limits, boolean dialled) {
            connection = new PeerConnection(channel, limits, dialled, (reason, detail) -> {}, opened -> {});
            channel.pipeline().addLast(connection);
            ends.add(this);
            if (!dialled) {
                ByteBuf setup = SetupFrameCodec.encode(channel.alloc(), false, 1, 1, "", "", EmptyPayload.INSTANCE);
                channel.writeInbound(channel.alloc().buffer().writeMedium(setup.readableBytes()), setup);
            }
        }

        LinkLoss loss() {
            return connection.end().loss();
        }

        void transmit() {
            channel.runPendingTasks();
            for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
                sentAt.add(now);
                if (peer == null) {
                    frame.release();
                } else {
                    peer.channel.writeInbound(frame);
                }
            }
        }
    }
}
