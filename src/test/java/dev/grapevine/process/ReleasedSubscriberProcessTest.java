package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Flux;

/** A member of the latest release mutes and resumes a stream that this version publishes. */
@Timeout(120)
@Tag("full")
class ReleasedSubscriberProcessTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Headers TENANT = Headers.of("tenant", "acme");

    /** Longer than a member goes without a subscriber before it mutes a stream. */
    private static final Duration BUSY = Duration.ofMillis(2_500);

    private final ProcessCluster cluster = new ProcessCluster();
    private final Grapevine publisher =
            Grapevine.builder(ReleasedSubscriber.CLUSTER).bind("127.0.0.1:0").build();

    @AfterEach
    void endAll() throws InterruptedException {
        cluster.close();
        publisher.stop().block(PATIENCE);
    }

    @Test
    void aReleasedMemberThatSubscribesLateToABusyTopicReadsSmallAndLargePayloadsWithHeaders() throws Exception {
        MemberProcess released = launch();
        Topic<Envelope<String>> busy = publisher.topic("busy", Codecs.utf8()).envelopes();
        Envelope<String> early = new Envelope<>("x".repeat(1_000), TENANT);
        busy.publishAll(Flux.interval(Duration.ofMillis(10))
                        .take(BUSY)
                        .onBackpressureDrop()
                        .map(tick -> early))
                .block(PATIENCE);
        List<Envelope<String>> late = IntStream.range(0, 50)
                .mapToObj(i ->
                        new Envelope<>(i + "y".repeat(i % 20 == 7 ? 200_000 : i), i % 3 == 0 ? Headers.EMPTY : TENANT))
                .toList();

        released.say("busy");
        assertThat(released.awaitNews(ReleasedSubscriber.SUBSCRIBED, 0)).isEqualTo("busy");
        busy.publishAll(Flux.fromIterable(late)).block(PATIENCE);

        List<String> expected =
                late.stream().map(ReleasedSubscriberProcessTest::heard).toList();
        released.await(expected.get(expected.size() - 1), told -> true);
        assertThat(released.told().stream()
                        .map(MemberProcess.Told::what)
                        .filter(what -> what.startsWith(MemberMain.HEARD))
                        .dropWhile(heard(early)::equals)) // they were in flight
                .containsExactlyElementsOf(expected);
    }

    private MemberProcess launch() throws Exception {
        String classPath = RollingUpgradeProcessTest.releasedClassPath();
        publisher.start().block(PATIENCE);
        MemberProcess released = cluster.launch(
                "released",
                "127.0.0.1:0",
                List.of(publisher.self().address().toString()),
                Map.of(MemberProcess.MAIN, ReleasedSubscriber.class.getName(), MemberProcess.CLASS_PATH, classPath),
                List.of());
        publisher.views().filter(members -> members.size() == 2).blockFirst(PATIENCE);
        return released;
    }

    private static String heard(Envelope<String> envelope) {
        return MemberMain.HEARD + ReleasedSubscriber.summary(envelope.value());
    }
}
