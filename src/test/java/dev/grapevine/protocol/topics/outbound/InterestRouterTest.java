package dev.grapevine.protocol.topics.outbound;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.DAN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.SELF;
import static dev.grapevine.protocol.topics.Fixture.critical;
import static dev.grapevine.protocol.topics.Fixture.data;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.payloadsOfLength;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest.Kind;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.Relayed;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.topics.Fixture;
import dev.grapevine.protocol.topics.stream.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A publisher with a window of 16 MiB, whose news Ann has muted after the first message. Ben has not. */
class InterestRouterTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final List<Bytes> MEBIBYTE = payloadsOfLength(1, 1 << 20);
    private static final Effect PROBE = critical(ANN, new CreditRequest(NEWS));

    private Fixture node = muted(new Fixture());

    @Test
    void aReaderThatMutedAStreamGetsNoPayloadAnnouncementOrDigestOfIt() {
        assertThat(node.publish(2, 2)).containsExactly(data(BEN, run(SELF, NEWS, 2, 2)), deliver(SELF, 2, 2));
        assertThat(receivers(node.publish(NEWS, payloadsOfLength(1, 100_000)))).containsExactly(BEN);
        assertThat(receivers(node.after(SECOND))).containsExactly(BEN);
        assertThat(receivers(node.after(Duration.ofSeconds(30)))).containsExactly(BEN);
    }

    @Test
    void otherTopicsAndTheOtherPriorityAreStillSent() {
        for (String stream : List.of("other", StreamName.critical(NEWS))) {
            assertThat(receivers(node.publish(stream, payloadsOfLength(1, 1)))).containsExactly(ANN, BEN);
        }
    }

    @Test
    void aQueryIsAnsweredWithTheClockAndOnlyTheResumeUnmutes() {
        assertThat(send(Kind.QUERY, 2)).containsExactly(critical(ANN, new StreamClock(NEWS, node.nanos())));
        assertThat(receivers(node.publish(2, 2))).containsExactly(BEN);

        resume(2, node.nanos());

        assertThat(receivers(node.publish(3, 3))).containsExactly(ANN, BEN);
    }

    @Test
    void aResumeStartsWithTheFirstMessageThatWasPublishedAtOrAfterItsTime() {
        node.after(SECOND);
        long time = node.nanos();
        node.publish(2, 4);
        node.after(SECOND);
        node.publish(5, 6);

        assertThat(resume(2, time)).containsExactly(resumed(2, 2, 6));
        assertThat(resume(3, time + 1)).containsExactly(resumed(3, 5, 6));
        assertThat(resume(4, node.nanos() + 1)).containsExactly(resumed(4, 7, 6));
    }

    @Test
    void theStartIsUnknownOnlyIfAMessageOfThatTimeIsEvicted() {
        long time = node.nanos();
        publishMebibytes(NEWS, 1);
        node.after(SECOND);
        publishMebibytes("other", 17);
        node.publish(3, 3);

        assertThat(resume(2, time)).containsExactly(resumed(2, 0, 3));
        assertThat(resume(3, time + 1)).containsExactly(resumed(3, 3, 3));
    }

    @Test
    void aMuteThatAResumeHasOvertakenIsIgnored() {
        resume(3, node.nanos());

        send(Kind.MUTE, 2);
        assertThat(receivers(node.publish(2, 2))).containsExactly(ANN, BEN);
        send(Kind.MUTE, 4);
        assertThat(receivers(node.publish(3, 3))).containsExactly(BEN);
    }

    @Test
    void aNewLinkStartsUnmuted() {
        node.linkUp(ANN);

        assertThat(receivers(node.publish(2, 2))).containsExactly(ANN, BEN);
    }

    @Test
    void aWindowThatCannotBridgeAResumeIgnoresMutes() {
        node = muted(withWindow((1 << 20) - 1));

        assertThat(receivers(node.publish(2, 2))).containsExactly(ANN, BEN);
    }

    @Test
    void aZoneIsRelayedOnlyToAndThroughTheMembersThatWantTheStream() {
        node.linkUp(CLE);
        node.linkUp(DAN);
        List.of(ANN, CLE, DAN).forEach(peer -> node.otherZone(peer, "b"));
        node.receive(BEN, new Interest(NEWS, Kind.MUTE, 1, 0));

        Relayed relayed = new Relayed(SELF, List.of(CLE, DAN), Lane.DATA, run(SELF, NEWS, 2, 2));
        assertThat(node.publish(2, 2)).containsExactly(new Effect.Send(CLE, Lane.DATA, relayed), deliver(SELF, 2, 2));
        node.receive(CLE, new Interest(NEWS, Kind.MUTE, 1, 0));
        assertThat(node.publish(3, 3)).containsExactly(data(DAN, run(SELF, NEWS, 3, 3)), deliver(SELF, 3, 3));
        node.receive(DAN, new Interest(NEWS, Kind.MUTE, 1, 0));
        assertThat(node.publish(4, 4)).containsExactly(deliver(SELF, 4, 4));
    }

    @Test
    void aSkippedReaderIsProbedAfterAnEighthOfTheWindowAndAwaitedAfterHalf() {
        assertThat(publishMebibytes(NEWS, 1)).doesNotContain(PROBE);
        assertThat(publishMebibytes(NEWS, 1)).containsOnlyOnce(PROBE);
        assertThat(publishMebibytes(NEWS, 5)).doesNotContain(PROBE);
        assertThat(node.isParked(NEWS)).isFalse();
        publishMebibytes(NEWS, 1);
        assertThat(node.isParked(NEWS)).isTrue();
        assertThat(node.settle()).isEmpty();

        assertThat(answerProbe()).containsExactly(PROBE);

        assertThat(node.settle()).containsExactly(new Effect.CreditAvailable(NEWS));
        assertThat(node.isParked(NEWS)).isFalse();
    }

    @Test
    void otherTopicsWaitTooBecauseTheyShareTheWindowButCriticalOnesDoNot() {
        node.publish(2, 2);
        publishMebibytes("other", 8);

        assertThat(node.isParked("other")).isTrue();
        assertThat(node.isParked(StreamName.critical("other"))).isFalse();
    }

    @Test
    void aStalledReaderParksThePublishersOnlyOnce() {
        park();

        node.after(Duration.ofMillis(99));
        assertThat(node.settle()).isEmpty();
        assertThat(node.untilTick()).isZero();
        node.after(Duration.ofMillis(1));
        assertThat(node.settle()).containsExactly(new Effect.CreditAvailable(NEWS));

        node.after(SECOND);
        assertThat(publishMebibytes(NEWS, 40)).containsOnlyOnce(PROBE);
        assertThat(node.isParked(NEWS)).isFalse();
    }

    @Test
    void aClosedLinkReleasesThePublishers() {
        park();

        node.linkDown(ANN);

        assertThat(node.settle()).containsExactly(new Effect.CreditAvailable(NEWS));
    }

    @Test
    void aResumingReaderParksThePublishersUntilItHasCaughtUp() {
        park();
        send(Kind.QUERY, 2);
        answerProbe();
        resume(2, node.nanos());
        answerProbe();
        node.after(Duration.ofMillis(500));
        assertThat(node.settle()).isEmpty();

        send(Kind.CAUGHT_UP, 2);

        assertThat(node.settle()).containsExactly(new Effect.CreditAvailable(NEWS));
    }

    @Test
    void aResumingReaderThatFallsSilentReleasesThePublishersAfterASecond() {
        park();
        send(Kind.QUERY, 2);

        node.after(Duration.ofMillis(999));
        assertThat(node.settle()).isEmpty();
        node.after(Duration.ofMillis(1));
        assertThat(node.settle()).containsExactly(new Effect.CreditAvailable(NEWS));
    }

    @Test
    void aReaderThatNeverCatchesUpParksThePublishersForThirtySecondsAtMost() {
        park();
        for (int i = 0; i < 60; i++) {
            assertThat(node.settle()).isEmpty();
            send(Kind.QUERY, 2);
            node.after(Duration.ofMillis(500));
        }

        assertThat(node.settle()).containsExactly(new Effect.CreditAvailable(NEWS));
    }

    @Test
    void aStopWaitsForNobodyIfNothingWasSkipped() {
        assertThat(node.endPublishing()).isEmpty();
        assertThat(node.isCaughtUp()).isTrue();
    }

    @Test
    void aStopWaitsForTheAnswerToAProbeAndForTheResumesBeforeIt() {
        node.publish(2, 2);

        assertThat(node.endPublishing()).containsExactly(PROBE);
        assertThat(node.isCaughtUp()).isFalse();
        send(Kind.QUERY, 2);
        answerProbe();
        resume(2, node.nanos());
        assertThat(node.isCaughtUp()).isFalse();
        send(Kind.CAUGHT_UP, 2);
        assertThat(node.isCaughtUp()).isTrue();
    }

    @Test
    void aStopWaitsOneSecondForAStalledReader() {
        node.publish(2, 2);
        node.endPublishing();

        node.after(Duration.ofMillis(999));
        assertThat(node.isCaughtUp()).isFalse();
        node.after(Duration.ofMillis(1));
        assertThat(node.isCaughtUp()).isTrue();
    }

    /** The reader keeps a muted stream until then, even if its mute was ignored. */
    @ParameterizedTest
    @ValueSource(ints = {16 << 20, 1 << 19})
    void aReaderIsToldToResumeAMutedStreamThatIsEvictedAsIdle(int window) {
        node = muted(withWindow(window));

        assertThat(evictNews()).contains(critical(ANN, new StreamClock(NEWS, node.nanos())));
        assertThat(resume(2, node.nanos())).containsExactly(resumed(2, 2, 1));
    }

    @Test
    void anEvictedStreamLeavesNoMuteBehindAndResumesFromWhatItRetains() {
        long time = node.nanos();
        evictNews();

        assertThat(receivers(node.publish("new", payloadsOfLength(1, 1)))).containsExactly(ANN, BEN);
        assertThat(send(Kind.MUTE, 2)).containsExactly(critical(ANN, new StreamClock(NEWS, node.nanos())));
        assertThat(resume(3, time)).containsExactly(resumed(3, 1, 1));
        node.publish(2, 2);
        assertThat(resume(4, time)).containsExactly(resumed(4, 1, 2));
        assertThat(resume(5, time + 1)).containsExactly(resumed(5, 2, 2));
    }

    @ParameterizedTest
    @EnumSource
    void interestInAnInvalidOrCausalStreamIsRejected(Kind kind) {
        for (String name : List.of("", "\u0001", StreamName.causal(NEWS), StreamName.pattern(">", true))) {
            assertThat(node.receive(ANN, new Interest(name, kind, 2, 0)))
                    .singleElement()
                    .isInstanceOf(Effect.Rejected.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void interestInAnUnknownStreamOrWithoutALinkHoldsNobodyBack(Kind kind) {
        node.receive(ANN, new Interest("unknown", kind, Long.MAX_VALUE, Long.MIN_VALUE));
        node.receive(CLE, new Interest(NEWS, kind, Long.MAX_VALUE, Long.MIN_VALUE));

        assertThat(node.isCaughtUp()).isTrue();
        assertThat(receivers(node.publish("unknown", payloadsOfLength(1, 1)))).containsExactly(ANN, BEN);
    }

    private static Fixture withWindow(long bytes) {
        return new Fixture(Fixture.bounds(bytes, 16_384, 16 << 20, 65_536));
    }

    private static Fixture muted(Fixture node) {
        node.join();
        node.linkUp(ANN);
        node.linkUp(BEN);
        node.after(Duration.ofSeconds(10)); // a joining member parks its publishers for other reasons
        node.settle();
        node.publish(1, 1);
        assertThat(node.receive(ANN, new Interest(NEWS, Kind.MUTE, 1, 0))).isEmpty();
        return node;
    }

    /** Makes the news the only stream too many, and returns the effects of its eviction. */
    private List<Effect> evictNews() {
        for (int i = 0; i < Limits.ACTIVE_STREAMS; i++) {
            node.publish("t" + i, payloadsOfLength(1, 1));
        }
        node.rest(true);
        for (int i = 0; i < 10; i++) {
            node.after(SECOND);
        }
        return node.rest(true);
    }

    private void park() {
        publishMebibytes(NEWS, 8);
        assertThat(node.isParked(NEWS)).isTrue();
    }

    private List<Effect> publishMebibytes(String stream, int count) {
        List<Effect> effects = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            effects.addAll(node.publish(stream, MEBIBYTE));
        }
        effects.removeIf(Effect.Deliver.class::isInstance);
        return effects;
    }

    private List<Effect> send(Kind kind, long number) {
        return node.receive(ANN, new Interest(NEWS, kind, number, 0));
    }

    private List<Effect> resume(long number, long since) {
        return node.receive(ANN, new Interest(NEWS, Kind.RESUME, number, since));
    }

    private List<Effect> answerProbe() {
        return node.receive(ANN, new Credit(NEWS, 0, Demand.UNLIMITED));
    }

    private static Effect resumed(long number, long start, long last) {
        return data(ANN, new Resumed(NEWS, number, start, last));
    }

    private static List<Origin> receivers(List<Effect> effects) {
        return effects.stream()
                .filter(Effect.Send.class::isInstance)
                .map(effect -> ((Effect.Send) effect).to())
                .toList();
    }
}
