package dev.grapevine.simulation;

import static dev.grapevine.topic.Priority.NORMAL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.SubscriptionChecker.Kind;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Gap.Reason;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Counterexamples for each rule of {@link SubscriptionChecker}. The messages are published, but the test delivers them. */
@NullMarked
class SubscriptionCheckerTest implements SubscriptionChecker.World {

    private final SimulatedCluster cluster = converged();
    private final MemberLife publisher = new MemberLife(cluster, 0);
    private final MemberLife subscriber = new MemberLife(cluster, 1);
    private final Map<String, NumberedStream> streams = new HashMap<>();
    private final NumberedStream stream = stream(publisher, "orders.new", NORMAL);
    private final List<String> violations = new ArrayList<>();
    private @Nullable Duration calmSince = Duration.ZERO;
    private boolean hasPartialViews;
    private SubscriptionChecker checker = subscribe(Kind.DELIVERIES);

    @Test
    void aMessageMustHaveThePublishedContent() {
        publish(stream, 2);
        deliver(stream, 1);
        assertAccepted();
        checker.delivered(new Message<>(stream.topic, publisher.origin, NORMAL, 2, stream.value(1)));
        assertFound("wrong content as message 2");
        checker.delivered(new Message<>(stream.topic, publisher.origin, NORMAL, 3, stream.value(1)));
        assertFound("wrong content as message 3");
    }

    @Test
    void aMessageMustMatchTheFilter() {
        NumberedStream other = stream(publisher, "orders.new.eu", NORMAL);
        publish(other, 1);
        deliver(other, 1);
        assertFound("got a delivery of orders.new.eu");
    }

    @Test
    void aMessageMustNeitherBeRepeatedNorSkipped() {
        publish(stream, 4);
        deliver(stream, 1, 2);
        assertAccepted();
        deliver(stream, 2);
        assertFound("instead of message 3");
        deliver(stream, 4);
        assertFound("instead of message 3");
    }

    @Test
    void aSubscriptionMustBeginWithTheFirstMessageAfterIt() {
        publish(stream, 1);
        checker = subscribe(Kind.DELIVERIES);
        publish(stream, 2);
        deliver(stream, 3);
        assertFound("instead of message 2");
    }

    @Test
    void aLiveSubscriptionMayGetEarlierMessagesOnlyWhileTheyAreInFlight() {
        publish(stream, 1);
        checker = subscribe(Kind.DELIVERIES);
        deliver(stream, 1);
        assertAccepted();
        cluster.advance(Duration.ofSeconds(2));
        checker = subscribe(Kind.DELIVERIES);
        deliver(stream, 1);
        assertFound("got the old message 1");
    }

    @Test
    void aReplayMustBeginWithTheFirstRetainedMessage() {
        publish(stream, 2);
        checker = subscribe(Kind.RETAINED);
        assertThat(missing()).get().asString().contains("lacks message 1");
        deliver(stream, 2);
        assertFound("instead of message 1");
    }

    @Test
    void aReplayMustFollowTheOrderOfPublicationAcrossStreams() {
        NumberedStream later = stream(publisher, "orders.paid", NORMAL);
        publish(stream, 1);
        publish(later, 1);
        checker = subscribe(Kind.RETAINED);
        deliver(stream, 1);
        deliver(later, 1);
        assertAccepted();
        checker = subscribe(Kind.RETAINED);
        deliver(later, 1);
        deliver(stream, 1);
        assertFound("after a message of");
    }

    @Test
    void onlyASmallBufferMayOverflow() {
        publish(stream, 1);
        gap(1, 1, Reason.OVERFLOW);
        assertFound("without cause");
        checker = subscribe(Kind.SMALL_BUFFER);
        gap(1, 1, Reason.OVERFLOW);
        assertAccepted();
    }

    @ParameterizedTest
    @EnumSource(names = {"UNDECODABLE", "GIVEN_UP"})
    void aCrashExplainsOnlyLostMessages(Reason reason) {
        publish(stream, 2);
        publisher.crashed();
        gap(1, 1, Reason.LOST);
        assertAccepted();
        gap(2, 2, reason);
        assertFound("without cause");
    }

    @Test
    void aLossNeedsBothAFaultAndAnEviction() {
        publish(stream, 3);
        calmSince = null;
        gap(1, 1, Reason.LOST);
        assertFound("without cause");
        publisher.published(16 << 20);
        gap(2, 2, Reason.LOST);
        assertAccepted();
        calmSince = Duration.ZERO;
        gap(3, 3, Reason.LOST);
        assertFound("without cause");
    }

    @Test
    void aGracefulStopExplainsALossOnlyInPartialViewMode() {
        publish(stream, 2);
        publisher.stopping(true);
        gap(1, 1, Reason.LOST);
        assertFound("without cause");
        hasPartialViews = true;
        gap(2, 2, Reason.LOST);
        assertAccepted();
    }

    @Test
    void aGapMustCoverTheNextMessagesAndNoneThatWereNotPublished() {
        publish(stream, 3);
        publisher.crashed();
        deliver(stream, 1);
        gap(3, 3, Reason.LOST);
        assertFound("instead of message 2");
        gap(4, 4, Reason.LOST);
        assertFound("without cause");
    }

    @Test
    void anOpenEndedGapNeedsALostPublisher() {
        openEndedGap(1);
        assertFound("was not lost");
        subscriber.removed(publisher.origin, now());
        openEndedGap(1);
        assertAccepted();
    }

    @Test
    void anOpenEndedGapMustNotSkipMessages() {
        publish(stream, 3);
        deliver(stream, 1);
        publisher.crashed();
        openEndedGap(3);
        assertFound("instead of message 2");
    }

    @Test
    void everyAcceptedMessageMustArriveOrBeCoveredByAGap() {
        publish(stream, 2);
        assertThat(missing()).get().asString().contains("lacks message 1");
        deliver(stream, 1);
        publisher.crashed();
        assertThat(missing()).get().asString().contains("lacks message 2");
        openEndedGap(2);
        assertThat(missing()).isEmpty();
        assertAccepted();
    }

    @Test
    void anOpenEndedGapDoesNotCoverTheMessagesOfAPublisherThatStillRuns() {
        publish(stream, 1);
        subscriber.removed(publisher.origin, now());
        openEndedGap(1);
        assertThat(missing()).get().asString().contains("lacks message 1");
        deliver(stream, 1);
        assertThat(missing()).isEmpty();
        assertAccepted();
    }

    @Test
    void aCrashMayGoUnreportedOnlyForAStreamThatTheMemberDoesNotKnow() {
        publish(stream, 1);
        publisher.crashed();
        assertThat(missing()).isEmpty();
        stream.knownTo(List.of(subscriber));
        assertThat(missing()).get().asString().contains("lacks message 1");
    }

    private static SimulatedCluster converged() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(2).seed(1).start();
        cluster.awaitMembership(Duration.ofMinutes(1));
        return cluster;
    }

    private SubscriptionChecker subscribe(Kind kind) {
        SubscriptionChecker created = new SubscriptionChecker(this, subscriber, "orders.*", kind);
        streams.values().forEach(created::existing);
        return created;
    }

    private void publish(NumberedStream to, int count) {
        checker.publishing(to);
        to.publish(Collections.nCopies(count, 8), true);
        cluster.advance(Duration.ofMillis(500));
    }

    private void deliver(NumberedStream from, long... sequences) {
        for (long sequence : sequences) {
            checker.delivered(new Message<>(from.topic, publisher.origin, NORMAL, sequence, from.value(sequence)));
        }
    }

    private void gap(long from, long to, Reason reason) {
        checker.delivered(new Gap<Envelope<Bytes>>(stream.topic, publisher.origin, NORMAL, from, to, reason));
    }

    private void openEndedGap(long from) {
        gap(from, from - 1, Reason.LOST);
    }

    private Optional<String> missing() {
        return checker.missing(now());
    }

    private void assertAccepted() {
        assertThat(violations).isEmpty();
    }

    private void assertFound(String violation) {
        assertThat(violations).singleElement().asString().contains(violation);
        violations.clear();
    }

    @Override
    public Duration now() {
        return cluster.time();
    }

    @Override
    public MemberLife life(Origin origin) {
        return origin.equals(publisher.origin) ? publisher : subscriber;
    }

    @Override
    public NumberedStream stream(MemberLife life, String topic, Priority priority) {
        return streams.computeIfAbsent(topic, absent -> new NumberedStream(cluster, life, topic, priority));
    }

    @Override
    public @Nullable Duration calmSince() {
        return calmSince;
    }

    @Override
    public boolean hasPartialViews() {
        return hasPartialViews;
    }

    @Override
    public void report(String violation) {
        violations.add(violation);
    }
}
