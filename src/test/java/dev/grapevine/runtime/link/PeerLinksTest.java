package dev.grapevine.runtime.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineObserver.DropReason;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.topic.Priority;
import dev.grapevine.transport.Link;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.wire.Hello;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import reactor.test.publisher.TestPublisher;
import reactor.test.scheduler.VirtualTimeScheduler;

class PeerLinksTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Member PEER =
            new Member(new Origin(new MemberId(2, 0), 1), "peer", new Address("h", 1), "", Map.of());

    private final List<String> dropped = new ArrayList<>();
    private final Map<Lane, Long> waiting = new EnumMap<>(Lane.class);
    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();

    private final List<Integer> counts = new ArrayList<>();
    private final PeerLinks links = linksOf(new MemberId(1, 0));

    private PeerLinks linksOf(MemberId self) {
        return new PeerLinks(self, LinkLimits.defaults(), time, () -> 0, new GrapevineObserver() {
            @Override
            public void framesDropped(DropReason reason, Lane lane, long count) {
                dropped.add(reason + " " + lane);
            }

            @Override
            public void outboxChanged(Lane lane, long bytes) {
                waiting.put(lane, bytes);
            }

            @Override
            public void linksChanged(int count) {
                counts.add(count);
            }
        });
    }

    /** A link whose frames and end the test decides. */
    private static class TestLink implements Link {

        private final boolean dialled;
        private final TestPublisher<List<Frame>> frames = TestPublisher.create();
        private final Sinks.One<LinkLoss> closed = Sinks.one();
        private final List<List<Frame>> sent = new ArrayList<>();

        TestLink(boolean dialled) {
            this.dialled = dialled;
        }

        @Override
        public Hello remote() {
            return new Hello("test", Hello.MIN_PROTOCOL_VERSION, Hello.PROTOCOL_VERSION, PEER);
        }

        @Override
        public boolean dialled() {
            return dialled;
        }

        @Override
        public Flux<List<Frame>> receive() {
            return frames.flux();
        }

        @Override
        public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
            return batches.takeUntilOther(closed.asMono()).doOnNext(sent::add).then();
        }

        @Override
        public Mono<LinkLoss> onClose() {
            return closed.asMono();
        }

        @Override
        public void close() {
            closed.tryEmitValue(LinkLoss.LOCAL);
        }
    }

    @Test
    void theLifeOfALinkIsUpWhatItBringsAndDown() {
        TestLink link = new TestLink(true);
        StepVerifier.create(links.session(link, PEER.address()))
                .expectNext(new Input.LinkUp(PEER, PEER.address()))
                .then(() -> link.frames.next(List.of()))
                .expectNext(new Input.Received(PEER.origin(), List.of()))
                .then(link.frames::complete)
                .then(() -> links.close(PEER.origin()))
                .expectNext(new Input.LinkDown(PEER.origin(), LinkLoss.LOCAL))
                .expectComplete()
                .verify(PATIENCE);
        assertThat(links.size()).isZero();
    }

    @Test
    void aLinkThatBreaksItsContractEndsWithoutTakingTheNodeWithIt() {
        TestLink link = new TestLink(true);
        StepVerifier.create(links.session(link, null))
                .expectNext(new Input.LinkUp(PEER, null))
                .then(() -> link.frames.error(new IllegalStateException("no transport should")))
                .expectNext(new Input.LinkDown(PEER.origin(), LinkLoss.LOCAL))
                .expectComplete()
                .verify(PATIENCE);
        assertThat(links.size()).isZero();
    }

    @Test
    void aPeerThatDialsAgainReplacesItsLinkAndOnlyTheSecondOnesEndIsNews() {
        TestLink first = new TestLink(false);
        TestLink second = new TestLink(false);
        StepVerifier.create(Flux.merge(links.session(first, null), links.session(second, null)))
                .expectNext(new Input.LinkUp(PEER, null), new Input.LinkUp(PEER, null))
                .then(first.frames::complete)
                .then(() -> first.closed.tryEmitValue(LinkLoss.LOST))
                .then(() -> assertThat(links.size()).isEqualTo(1))
                .then(second.frames::complete)
                .then(() -> second.closed.tryEmitValue(LinkLoss.LOST))
                .expectNext(new Input.LinkDown(PEER.origin(), LinkLoss.LOST))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(links.size()).isZero();
    }

    @Test
    void aLinkThatWasReplacedIsClosedASecondLaterAndUntilThenBringsWhatIsUnderWay() {
        TestLink first = new TestLink(false);
        TestLink second = new TestLink(false);
        CompletableFuture<LinkLoss> end = first.onClose().toFuture();
        List<Input> inputs = new ArrayList<>();
        links.session(first, null).subscribe(inputs::add);
        time.advanceTimeBy(Duration.ofSeconds(10));
        links.session(second, null).subscribe();

        time.advanceTimeBy(Duration.ofMillis(999));
        assertThat(end).isNotDone();
        first.frames.next(List.of());
        assertThat(inputs).contains(new Input.Received(PEER.origin(), List.of()));
        time.advanceTimeBy(Duration.ofMillis(1));
        assertThat(end).isCompletedWithValue(LinkLoss.LOCAL);
        time.advanceTimeBy(Duration.ofSeconds(10));
        assertThat(second.onClose().toFuture()).as("that which replaced it").isNotDone();
    }

    @Test
    void aLinkThatTheTransportRenewsTakesOverWhatWaitsForTheOneThatWasDialled() {
        TestLink old = new TestLink(true) {
            @Override
            public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
                return Mono.never(); // it never asks
            }
        };
        List<Frame> sent = new ArrayList<>();
        TestLink renewed = new TestLink(true) {
            @Override
            public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
                return batches.doOnNext(sent::addAll).then();
            }
        };
        List<Input> inputs = new ArrayList<>();
        links.session(old, PEER.address()).subscribe();
        Frame waiting = payload(1000);
        links.send(PEER.origin(), Lane.DATA, waiting);
        links.renewal(renewed).subscribe(inputs::add);
        Frame next = payload(1000);
        links.send(PEER.origin(), Lane.DATA, next);
        links.flush();
        assertThat(sent).containsExactly(waiting, next);
        assertThat(inputs).containsExactly(new Input.LinkUp(PEER, null));
    }

    @Test
    void aFrameForAClosingLinkCountsAsHavingNoLink() {
        TestLink link = new TestLink(true);
        links.session(link, PEER.address()).subscribe();
        links.close(PEER.origin());

        links.send(PEER.origin(), Lane.DATA, payload(1000));

        assertThat(links.size()).isOne();
        assertThat(dropped).containsExactly("NO_LINK DATA");
    }

    @Test
    void aLinkThatThisSideReplacesStaysUntilASecondAfterThePeerHasTheNewOne() {
        TestLink old = new TestLink(true);
        TestLink renewed = new TestLink(true);
        CompletableFuture<LinkLoss> end = old.onClose().toFuture();
        links.session(old, PEER.address()).subscribe();
        links.renewal(renewed).subscribe();
        time.advanceTimeBy(Duration.ofSeconds(10));
        assertThat(end).as("a peer that stands still would see this first").isNotDone();
        renewed.frames.next(List.of());
        time.advanceTimeBy(Duration.ofMillis(999));
        assertThat(end).isNotDone();
        time.advanceTimeBy(Duration.ofMillis(1));
        assertThat(end).isCompletedWithValue(LinkLoss.LOCAL);
        assertThat(counts).containsOnly(1);
    }

    @Test
    void aLinkThatThisSideReplacesDoesNotOutliveTheNewOne() {
        TestLink old = new TestLink(true);
        TestLink renewed = new TestLink(true);
        links.session(old, PEER.address()).subscribe();
        links.renewal(renewed).subscribe();
        renewed.close();
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(old.onClose().toFuture()).isCompletedWithValue(LinkLoss.LOCAL);
    }

    @Test
    void whereTheNewLinkBreaksOffBeforeTheOldOneIsClosedThatOneIsTheLinkAgain() {
        for (boolean dialled : new boolean[] {true, false}) {
            TestLink old = new TestLink(dialled);
            TestLink next = new TestLink(dialled);
            List<Input> inputs = new ArrayList<>();
            links.session(old, null).subscribe(inputs::add);
            (dialled ? links.renewal(next) : links.session(next, null)).subscribe(inputs::add);
            assertFallsBack(next, old, inputs);
        }
    }

    @Test
    void whatThePeerDialledMeanwhileIsTheLinkWhereTheOneThatWasToStayBreaksOff() {
        TestLink dialled = new TestLink(true);
        TestLink crossing = new TestLink(false);
        List<Input> inputs = new ArrayList<>();
        links.session(dialled, null).subscribe(inputs::add);
        links.session(crossing, null).subscribe(inputs::add);
        assertFallsBack(dialled, crossing, inputs);
    }

    /** One breaks off, the other one stays and is used, and only its end is news. */
    private void assertFallsBack(TestLink broken, TestLink other, List<Input> inputs) {
        inputs.clear();
        broken.frames.complete();
        broken.closed.tryEmitValue(LinkLoss.LOST);
        time.advanceTimeBy(Duration.ofMinutes(1));
        assertThat(inputs).containsExactly(new Input.LinkUp(PEER, null));
        assertThat(other.onClose().toFuture()).isNotDone();
        assertThat(counts).containsOnly(1);
        links.send(PEER.origin(), Lane.DATA, payload(1000));
        links.flush();
        assertThat(other.sent).hasSize(1);

        other.frames.complete();
        other.closed.tryEmitValue(LinkLoss.LOST);
        assertThat(inputs).last().isEqualTo(new Input.LinkDown(PEER.origin(), LinkLoss.LOST));
        assertThat(links.size()).isZero();
        counts.clear();
    }

    @Test
    void whatThePeerDialledMeanwhileIsReadUntilItHasTheOneThatStays() {
        TestLink dialled = new TestLink(true);
        TestLink crossing = new TestLink(false);
        CompletableFuture<LinkLoss> end = crossing.onClose().toFuture();
        List<Input> inputs = new ArrayList<>();
        links.session(dialled, PEER.address()).subscribe();
        links.session(crossing, null).subscribe(inputs::add);
        time.advanceTimeBy(Duration.ofSeconds(10));
        assertThat(end).as("the peer may know of no other yet").isNotDone();
        crossing.frames.next(List.of());
        dialled.frames.next(List.of());
        time.advanceTimeBy(Duration.ofSeconds(1));
        assertThat(end).isCompletedWithValue(LinkLoss.LOCAL);
        assertThat(inputs).containsExactly(new Input.Received(PEER.origin(), List.of()));
        assertThat(counts).containsExactly(1);
    }

    @Test
    void aLinkThatTheTransportRenewsIsClosedWhereTheOldOneIsGone() {
        TestLink renewed = new TestLink(true);
        StepVerifier.create(links.renewal(renewed)).expectComplete().verify(PATIENCE);
        assertThat(renewed.onClose().toFuture()).isCompletedWithValue(LinkLoss.LOCAL);
    }

    @Test
    void ofARenewedLinkAndOneThatThePeerDialledMeanwhileThatOfTheSmallerIdStays() {
        TestLink kept = new TestLink(true);
        links.session(new TestLink(false), null).subscribe();
        StepVerifier.create(links.renewal(kept))
                .expectNext(new Input.LinkUp(PEER, null))
                .thenCancel()
                .verify(PATIENCE);
        assertThat(kept.onClose().toFuture()).isNotDone();

        PeerLinks larger = linksOf(new MemberId(3, 0));
        TestLink closed = new TestLink(true);
        larger.session(new TestLink(false), null).subscribe();
        StepVerifier.create(larger.renewal(closed)).expectComplete().verify(PATIENCE);
        assertThat(closed.onClose().toFuture()).isCompletedWithValue(LinkLoss.LOCAL);
    }

    private static Frame payload(int bytes) {
        return new Publications(PEER.origin(), "t", 1, List.of(Bytes.wrap(new byte[bytes])));
    }

    @Test
    void aBacklogLeavesNoRoomForABurstUnlessItsPeerIsSkipped() {
        TestLink stalled = new TestLink(true) {
            @Override
            public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
                return Mono.never();
            }
        };
        links.session(stalled, null).subscribe();
        links.send(PEER.origin(), Lane.DATA, payload(100 << 10));
        assertThat(links.isForBurst()).isTrue();

        links.send(PEER.origin(), Lane.DATA, payload(30 << 10));
        assertThat(links.isForBurst()).isFalse();
        assertThat(links.isThere(Priority.NORMAL, false)).isTrue();

        links.changed(new Effect.LinkChanged(PEER.origin(), LinkState.LAGGING, true));
        assertThat(links.isForBurst()).isTrue();
    }

    @Test
    void toAPeerThatLagsNoPayloadsAreQueuedButDigestsAndItsRepairsAre() {
        links.session(
                        new TestLink(true) {
                            @Override
                            public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
                                return Mono.never(); // it never asks
                            }
                        },
                        null)
                .subscribe();
        assertThat(links.isThere(Priority.NORMAL, false)).isTrue();
        assertThat(links.isLoaded()).isFalse();
        links.send(PEER.origin(), Lane.DATA, payload(600 << 10));
        assertThat(links.isThere(Priority.NORMAL, false)).isFalse();
        assertThat(links.isLoaded()).isTrue();
        assertThat(links.isThere(Priority.CRITICAL, false)).isTrue();
        links.changed(new Effect.LinkChanged(PEER.origin(), LinkState.LAGGING, true));
        assertThat(links.isThere(Priority.NORMAL, false)).isTrue();
        links.reportQueuedBytes();
        long before = waiting.get(Lane.DATA);

        links.send(PEER.origin(), Lane.DATA, payload(32 << 10)); // exceeds the share of a quiet topic
        for (int i = 0; i < 1000; i++) {
            links.send(PEER.origin(), Lane.DATA, payload(1000));
        }
        assertThat(dropped).hasSize(1001).containsOnly("LAGGING DATA");
        links.reportQueuedBytes();
        assertThat(waiting).containsOnly(Map.entry(Lane.DATA, before));

        links.send(PEER.origin(), Lane.DATA, new StreamDigest(List.of()));
        links.send(PEER.origin(), Lane.CRITICAL, payload(1000));
        links.send(PEER.origin(), Lane.BULK, payload(1000));
        links.reportQueuedBytes();
        assertThat(waiting.get(Lane.DATA)).isBetween(before + 1, before + 100);
        assertThat(waiting).containsKeys(Lane.CRITICAL, Lane.BULK);
        assertThat(dropped).hasSize(1001);
    }

    @Test
    void anOutboxThatTakesNoMoreMessagesTakesWritesOfThisNodesOwnUpToALimitOfTheirs() {
        links.session(
                        new TestLink(true) {
                            @Override
                            public Mono<Void> send(Lane lane, Flux<List<Frame>> batches) {
                                return Mono.never(); // it never asks
                            }
                        },
                        null)
                .subscribe();
        Bytes value = Bytes.wrap(new byte[1 << 20]);
        Frame write = new Operations(
                "m",
                List.of(new Operation(
                        new Dot(PEER.origin(), 1), new HybridTimestamp(1, 0), Bytes.EMPTY, value, List.of())));
        for (int i = 0; i < 15; i++) {
            links.send(PEER.origin(), Lane.DATA, write);
        }
        assertThat(dropped).isEmpty();
        links.send(PEER.origin(), Lane.DATA, payload(1000));
        assertThat(dropped).containsExactly("OUTBOX_FULL DATA");
        links.send(PEER.origin(), Lane.DATA, write);
        assertThat(dropped).as("16 MiB and what the frames say beside").hasSize(2);
    }
}
