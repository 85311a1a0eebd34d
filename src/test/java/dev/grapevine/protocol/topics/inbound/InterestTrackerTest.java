package dev.grapevine.protocol.topics.inbound;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.NEWS;
import static dev.grapevine.protocol.topics.Fixture.control;
import static dev.grapevine.protocol.topics.Fixture.critical;
import static dev.grapevine.protocol.topics.Fixture.deliver;
import static dev.grapevine.protocol.topics.Fixture.digest;
import static dev.grapevine.protocol.topics.Fixture.gap;
import static dev.grapevine.protocol.topics.Fixture.payloadsOfLength;
import static dev.grapevine.protocol.topics.Fixture.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest.Kind;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamHistory;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.topics.Fixture;
import dev.grapevine.protocol.topics.stream.Limits;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member that mutes and resumes Ann's streams. */
class InterestTrackerTest {

    /** A reading of Ann's clock. */
    private static final long CLOCK = 900_000_000_000L;

    private static final Duration SECOND = Duration.ofSeconds(1);

    private final Fixture node = new Fixture();

    @BeforeEach
    void link() {
        node.linkUp(ANN);
        node.demandKnown();
    }

    @Test
    void aStreamIsMutedOnceItHasCostFourKibibytes() {
        for (int sequence = 1; sequence < 16; sequence++) {
            assertThat(sent(receive(NEWS, sequence, 0))).isEmpty();
        }

        assertThat(sent(receive(NEWS, 16, 0))).containsExactly(interest(Kind.MUTE, 1));
    }

    @Test
    void aSubscriberOfTheTopicOrOfAPatternKeepsBothPrioritiesUnmuted() {
        node.subscribe(NEWS);
        node.subscribe(StreamName.pattern("a.*", false));

        for (String stream : List.of(NEWS, StreamName.critical(NEWS), "a.b", StreamName.critical("a.b"))) {
            assertThat(busy(stream)).isEmpty();
        }
        assertThat(busy("a.b.c")).hasSize(1);
    }

    @Test
    void aStreamStaysUnmutedForTwoSecondsAfterItWasLastWanted() {
        node.subscribe(NEWS);
        busy(NEWS);
        node.unsubscribe(NEWS);

        node.after(Duration.ofMillis(1_999));
        assertThat(sent(receive(NEWS, 3, 5_000))).isEmpty();
        node.after(Duration.ofMillis(1));
        assertThat(sent(receive(NEWS, 4, 5_000))).containsExactly(interest(Kind.MUTE, 1));
    }

    @Test
    void causalStreamsAreNeverMuted() {
        assertThat(busy(StreamName.causal(NEWS))).isEmpty();
    }

    @Test
    void nothingIsMutedBeforeTheSubscribersAreKnown() {
        Fixture starting = new Fixture();
        starting.linkUp(ANN);
        starting.receive(1, 1);

        assertThat(sent(starting.receive(2, 500))).isEmpty();
    }

    @Test
    void aMutedStreamRequestsNothingAndRepeatsTheMuteOncePerSecond() {
        busy(NEWS);

        assertThat(node.receive(3, 3)).containsExactly(deliver(ANN, 3, 3));
        assertThat(node.receive(9, 9)).isEmpty();
        assertThat(node.receive(ANN, digest(ANN, NEWS, 1, 1, 9))).isEmpty();
        assertThat(node.after(SECOND)).isEmpty();
        assertThat(node.receive(10, 10)).containsExactly(interest(Kind.MUTE, 2));
        assertThat(node.receive(11, 11)).isEmpty();
    }

    @Test
    void aResumeFetchesExactlyWhatWasPublishedSinceTheSubscription() {
        mute();

        assertThat(node.subscribe(NEWS)).containsExactly(interest(Kind.QUERY, 2));
        node.after(Duration.ofMillis(10));
        assertThat(clock()).containsExactly(resume(2, CLOCK - 10_010_000));
        assertThat(sent(resumed(2, 50, 52))).containsExactly(control(ANN, new Pull(ANN, NEWS, 50, 52)));
        assertThat(node.receive(50, 52)).containsExactly(deliver(ANN, 50, 52));
        assertThat(node.after(Duration.ofMillis(50))).containsExactly(interest(Kind.CAUGHT_UP, 2));
        assertThat(node.after(SECOND)).isEmpty();
    }

    @Test
    void aResumeWithNothingToFetchEndsAtOnce() {
        beginResume();

        assertThat(resumed(2, 53, 52)).isEmpty();
        assertThat(node.after(SECOND)).isEmpty();
        assertThat(node.receive(53, 53)).containsExactly(deliver(ANN, 53, 53));
    }

    @Test
    void aRepeatedAnswerWithMessagesEndsTheCatchUpThatItBeganAtThePublisher() {
        beginResume();
        resumed(2, 53, 52);

        assertThat(resumed(2, 53, 53)).containsExactly(interest(Kind.CAUGHT_UP, 2));
    }

    @Test
    void aCatchUpThatLastsIsKeptAlive() {
        beginResume();
        resumed(2, 50, 52);

        assertThat(node.after(Duration.ofMillis(249))).doesNotContain(interest(Kind.QUERY, 2));
        assertThat(node.after(Duration.ofMillis(1))).containsOnlyOnce(interest(Kind.QUERY, 2));
        assertThat(clock()).isEmpty();
    }

    @Test
    void lostRequestsAreRepeatedWithBackoffAndTheSameTime() {
        mute();
        node.subscribe(NEWS);

        assertThat(node.after(Duration.ofMillis(99))).isEmpty();
        assertThat(node.after(Duration.ofMillis(1))).containsExactly(interest(Kind.QUERY, 2));
        assertThat(node.after(Duration.ofMillis(199))).isEmpty();
        assertThat(node.after(Duration.ofMillis(1))).containsExactly(interest(Kind.QUERY, 2));
        assertThat(clock()).containsExactly(resume(2, CLOCK - 300_300_000));
        assertThat(node.after(Duration.ofMillis(100))).containsExactly(resume(2, CLOCK - 300_300_000));
    }

    @Test
    void repeatedAndStaleAnswersChangeNothing() {
        beginResume();

        assertThat(node.receive(ANN, new StreamClock(NEWS, CLOCK + 1))).isEmpty();
        assertThat(resumed(1, 90, 90)).isEmpty();
        assertThat(node.receive(BEN, new Resumed(NEWS, 2, 90, 90))).isEmpty();
        resumed(2, 50, 52);
        assertThat(resumed(2, 53, 55)).isEmpty();
        assertThat(node.receive(50, 52)).containsExactly(deliver(ANN, 50, 52));
    }

    @Test
    void messagesThatOvertakeTheAnswerAreFetchedAgain() {
        beginResume();

        assertThat(node.receive(53, 53)).isEmpty();
        resumed(2, 53, 52);
        node.receive(ANN, digest(ANN, NEWS, 1, 1, 53));

        assertThat(sent(node.after(Duration.ofMillis(50)))).containsExactly(control(ANN, new Pull(ANN, NEWS, 53, 53)));
    }

    @Test
    void aSubscriberThatHasReceivedAMessageSeesNoHoleAfterIt() {
        beginResume();
        node.receive(3, 3);

        assertThat(sent(resumed(2, 50, 52))).containsExactly(control(ANN, new Pull(ANN, NEWS, 4, 52)));
    }

    @Test
    void anUnknownStartSkipsNothingSoThatEvictedMessagesBecomeAGap() {
        beginResume();

        assertThat(sent(resumed(2, 0, 52))).containsExactly(control(ANN, new Pull(ANN, NEWS, 3, 52)));
        assertThat(node.receive(ANN, new Unavailable(ANN, NEWS, 3, 50))).contains(gap(ANN, 3, 50));
    }

    @Test
    void aPatternResumesOnlyTheMutedStreamsThatMatchIt() {
        List.of("a.b", StreamName.critical("a.c"), "b.b").forEach(this::busy);
        receive("a.quiet", 1, 0);

        assertThat(node.subscribe(StreamName.pattern("a.*", false)))
                .containsExactly(
                        critical(ANN, new Interest("a.b", Kind.QUERY, 4, 0)),
                        critical(ANN, new Interest(StreamName.critical("a.c"), Kind.QUERY, 5, 0)));
    }

    @Test
    void aNewLinkRepeatsTheMute() {
        mute();
        node.linkDown(ANN);

        assertThat(node.linkUp(ANN)).containsExactly(interest(Kind.MUTE, 2));
    }

    @Test
    void aSubscriptionWithoutALinkIsResumedFromItsOwnTimeOnTheNextLink() {
        mute();
        node.linkDown(ANN);

        assertThat(node.subscribe(NEWS)).isEmpty();
        assertThat(node.after(SECOND)).isEmpty();
        assertThat(node.linkUp(ANN)).containsExactly(interest(Kind.QUERY, 3));
        assertThat(clock()).containsExactly(resume(3, CLOCK - 1_001_000_000));
    }

    @Test
    void aSwitchToPartialViewsResumesEveryStream() {
        mute();

        assertThat(node.partial(true)).containsExactly(interest(Kind.QUERY, 2));
    }

    @Test
    void aRetainedStartReplaysAStreamThatDeliversWhileItIsStillMuted() {
        beginResume();
        node.replay(7);

        assertThat(node.receive(3, 3)).containsExactly(deliver(ANN, 3, 3));
        assertThat(node.receive(ANN, new History(1, 0, List.of(new StreamHistory(NEWS, 1, 3, List.of())), 0)))
                .startsWith(new Effect.ReplayStarted(7, NEWS, ANN, 1, 3));
        assertThat(node.room(7, 10)).isEmpty();
        assertThat(resumed(2, 4, 3)).contains(control(ANN, new Pull(ANN, NEWS, 1, 2)));
    }

    @Test
    void mutedStreamsAreEvictedAfterTheirPublisherHasEvictedThem() {
        int streams = Limits.ACTIVE_STREAMS + 10;
        for (int i = 0; i < streams; i++) {
            busy("t" + i);
        }
        node.rest(true);
        node.after(Duration.ofSeconds(11));
        node.rest(true);
        assertThat(node.linkUp(ANN)).hasSize(streams);

        node.receive(ANN, new StreamClock("t0", CLOCK));
        node.receive(ANN, new Resumed("t0", 2L * streams + 1, 10, 9));
        node.after(SECOND);
        node.rest(true);

        assertThat(node.receive(ANN, digest(ANN, "t0", 1, 10, 9))).isEmpty();
        assertThat(node.receive(ANN, new Resumed("t0", 1, 9, 9)))
                .as("a stream in the table would answer")
                .isEmpty();
        assertThat(knownStreams()).as("tail loss covers evicted streams").isEqualTo(streams);
        assertThat(node.receive(ANN, run(ANN, "t0", 10, 10)))
                .containsExactly(new Effect.Deliver("t0", ANN, 10, Fixture.payloads(10, 10)));
    }

    @ParameterizedTest
    @CsvSource({"1, -1", "5, 3", "1, 9223372036854775807"})
    void anAnswerWithAnInvalidPositionIsRejected(long start, long last) {
        beginResume();

        assertThat(resumed(2, start, last)).singleElement().isInstanceOf(Effect.Rejected.class);
        assertThat(sent(resumed(2, 50, 50))).containsExactly(control(ANN, new Pull(ANN, NEWS, 50, 50)));
    }

    @Test
    void answersForStreamsThatAreUnknownOrNotMutedAreIgnored() {
        node.receive(1, 1);

        for (String name : List.of(NEWS, "unknown", "", StreamName.pattern(">", false))) {
            assertThat(node.receive(ANN, new StreamClock(name, Long.MIN_VALUE))).isEmpty();
            assertThat(node.receive(ANN, new Resumed(name, 0, 53, 52))).isEmpty();
        }
        assertThat(node.receive(2, 2)).containsExactly(deliver(ANN, 2, 2));
    }

    private int knownStreams() {
        return ((Effect.TailLoss) node.unheard(ANN).get(0)).next().size();
    }

    /** Receives messages 1 and 2, which exceed the threshold, and returns what is sent in response. */
    private List<Effect> busy(String stream) {
        receive(stream, 1, 0);
        return sent(receive(stream, 2, 5_000));
    }

    private void mute() {
        assertThat(busy(NEWS)).containsExactly(interest(Kind.MUTE, 1));
        node.after(SECOND);
    }

    /** Leaves resume number 2 waiting for its answer. */
    private void beginResume() {
        mute();
        node.subscribe(NEWS);
        assertThat(clock()).containsExactly(resume(2, CLOCK));
    }

    private List<Effect> receive(String stream, long sequence, int length) {
        return node.receive(ANN, new Publications(ANN, stream, sequence, payloadsOfLength(1, length)));
    }

    private List<Effect> clock() {
        return node.receive(ANN, new StreamClock(NEWS, CLOCK));
    }

    private List<Effect> resumed(long number, long start, long last) {
        return node.receive(ANN, new Resumed(NEWS, number, start, last));
    }

    private static Effect interest(Kind kind, long number) {
        return critical(ANN, new Interest(NEWS, kind, number, 0));
    }

    private static Effect resume(long number, long since) {
        return critical(ANN, new Interest(NEWS, Kind.RESUME, number, since));
    }

    private static List<Effect> sent(List<Effect> effects) {
        return effects.stream().filter(Effect.Send.class::isInstance).toList();
    }
}
