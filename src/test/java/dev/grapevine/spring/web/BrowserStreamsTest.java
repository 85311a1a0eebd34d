package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static dev.grapevine.spring.web.StreamEvent.Kind.SNAPSHOT;
import static dev.grapevine.spring.web.StreamEvent.Kind.SYNCED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.test.StepVerifier;

@Tag("ci")
class BrowserStreamsTest {

    private final StreamCluster site = new StreamCluster(3);
    private final SimulatedCluster cluster = site.cluster;

    @Test
    void aClientResumesOnAnotherInstanceWithEachMessageOnce() {
        site.publish(2, "before");
        Browser<String> browser = site.open(site.news(0));
        site.publish(1, "a");
        browser.disconnect();
        site.publish(2, "b");
        site.publish(0, "c");
        cluster.await(site.topic(1, "news").publish("d", Priority.CRITICAL), LONG);
        cluster.advance(SOON);

        site.connect(browser, site.news(1));
        site.publish(1, "e");
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("a", "b", "c", "d", "e");
    }

    @Test
    void aTopicThatIsFirstNamedByAClientSkipsItsHistoryAndResumesFromWhatPublishersRetain() {
        Topic<String> room = site.topic(2, "room");
        site.publish(room, Stream.generate(() -> "old").limit(100).toArray(String[]::new)); // enough to be muted
        Browser<String> browser = site.open(site.streams(0).of(site.topic(0, "room")));
        browser.disconnect();
        site.publish(room, "a", "b");

        site.connect(browser, site.streams(1).of(site.topic(1, "room")));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("a", "b");
    }

    @Test
    void anInstanceThatNeverFollowedATopicResetsAfterItsPublisherHasLeft() {
        Browser<String> browser = site.open(site.streams(0).of(site.topic(0, "room")));
        browser.disconnect();
        site.publish(site.topic(2, "room"), "gone");
        site.stop(2);

        site.connect(browser, site.streams(1).of(site.topic(1, "room")));

        assertThat(browser.seen()).containsOnly(RESET);
    }

    @Test
    void twoRollingRestartsCauseNoResetAndTheCursorShrinksAgain() {
        Browser<String> browser = site.open(site.news(0));
        List<Object> published = new ArrayList<>();
        for (int step = 0; step < 6; step++) {
            int node = step % 3;
            site.publish(node, "last" + step);
            site.stop(node);
            assertThat(browser.isConnected()).isFalse();
            site.publish((node + 1) % 3, "meanwhile" + step);
            site.connect(browser, site.news((node + 1) % 3));
            site.restart(node);
            published.addAll(List.of("last" + step, "meanwhile" + step));
        }
        assertThat(browser.cursor).hasSizeGreaterThan(90);
        cluster.advance(Duration.ofMinutes(8));
        site.connect(browser, site.news(1));
        cluster.advance(LONG);

        assertThat(browser.seen()).isEqualTo(published);
        assertThat(browser.cursor).hasSizeLessThan(30);
    }

    @Test
    void aCrashedPublisherCausesOneResetWhereverTheClientGoes() {
        Browser<String> browser = site.open(site.news(0));
        site.publish(2, "a");
        site.crash(2);
        cluster.advance(Duration.ofSeconds(30));
        site.connect(browser, site.news(1));
        site.publish(0, "b");

        assertThat(browser.seen()).containsExactly("a", RESET, "b");
        assertThat(site.open(site.news(1)).seen()).isEmpty();
    }

    @Test
    @Tag("full")
    void aCursorStaysValidForHoursOnAQuietTopicButNotOnceItsMessagesHaveExpired() {
        Browser<String> browser = site.open(site.news(0));
        site.publish(1, "a");
        browser.disconnect();
        cluster.advance(Duration.ofHours(2));
        site.connect(browser, site.news(1));
        assertThat(browser.seen()).containsExactly("a");

        browser.disconnect();
        site.publish(1, "expires");
        cluster.advance(Duration.ofMinutes(6));
        site.connect(browser, site.news(2));
        site.publish(1, "b");

        assertThat(browser.seen()).containsExactly("a", RESET, "b");
        assertThat(site.streams(2).counts().resets.get(ResetReason.EVICTED)).hasToString("1");
    }

    @Test
    void garbageAHugeCursorAndOneOfAnotherTopicGiveAResetAndThenNewMessages() {
        String foreign = site.open(site.streams(0).of(site.topic(0, "other"))).cursor;
        String valid = Objects.requireNonNull(site.open(site.news(0)).cursor);
        site.publish(1, "old");
        for (String cursor : Arrays.asList(
                foreign, valid.substring(1), "42", "\n\u00e4 %", "A".repeat(1_000_000), Cursor.UNREADABLE)) {
            Browser<String> browser = new Browser<>();
            browser.cursor = cursor;
            site.connect(browser, site.news(0));
            site.publish(1, "new");
            assertThat(browser.seen()).containsExactly(RESET, "new");
        }
    }

    @Test
    void aFilterAppliesToReplayAndItsFailureBecomesAReset() {
        Browser<String> browser = site.open(site.news(0));
        browser.disconnect();
        site.publish(1, "1", "2", "not a number", "4");

        site.connect(
                browser,
                site.news(2).filter(text -> Integer.parseInt(text) % 2 == 0).map(text -> "#" + text));

        assertThat(browser.seen()).containsExactly("#2", RESET, "#4");
    }

    @Test
    void aMapperThatThrowsAnErrorCausesAReset() {
        Browser<String> browser = site.open(site.news(0).map(text -> {
            if (text.equals("b")) {
                throw new NoClassDefFoundError("Formatter");
            }
            return text;
        }));

        site.publish(1, "a", "b", "c");

        assertThat(browser.seen()).containsExactly("a", RESET, "c");
    }

    @Test
    void aClientThatIsReadingWhileItsInstanceStopsIsNotReset() {
        Browser<String> browser = new Browser<>(event -> {
            if ("a".equals(event.value())) {
                site.streams(0).stop();
            }
        });
        site.connect(browser, site.news(0));
        browser.disconnect();
        site.publish(1, "a", "b", "c");

        site.connect(browser, site.news(0));
        assertThat(browser.isConnected()).isFalse();
        site.connect(browser, site.news(2));

        assertThat(browser.seen()).containsExactly("a", "b", "c");
    }

    @Test
    void aCausalTopicResetsACursorFromBetweenTheJoinOfAnInstanceAndItsSubscription() {
        IntFunction<Topic<String>> chat = node -> cluster.node(node).causalTopic("chat", Codecs.utf8());
        site.streams(1).stop();
        BrowserStreams late = site.newStreams(1);
        BrowserStream<String> declared = late.of(chat.apply(1));
        Browser<String> browser = site.open(site.streams(0).of(chat.apply(0)));
        browser.disconnect();
        site.publish(chat.apply(2), "missed");
        late.start();

        site.connect(browser, declared);
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly(RESET);
    }

    @Test
    void heartbeatsMoveTheCursorPastFilteredMessages() {
        Browser<String> browser = site.open(site.news(0).filter("mine"::equals));
        for (int minute = 0; minute < 7; minute++) {
            site.publish(1, "theirs");
            cluster.advance(Duration.ofMinutes(1));
        }
        site.connect(browser, site.news(2));

        assertThat(browser.seen()).isEmpty();
    }

    @Test
    void aClientThatNeverReadsHoldsNothingAndABusyTopicDoesNotEvictAQuietOne() {
        Browser<String> quiet = site.open(site.streams(0).of(site.topic(0, "quiet")));
        quiet.disconnect();
        site.publish(site.topic(1, "quiet"), "kept");
        Browser<String> reading = site.open(site.news(0).map(text -> "x"));
        String large = "x".repeat(40_000);

        StepVerifier.create(site.news(0).resume(null).map(StreamEvent::kind), 1)
                .then(() -> cluster.advance(SOON))
                .expectNext(StreamEvent.Kind.HEARTBEAT)
                .then(() -> IntStream.range(0, 10)
                        .forEach(burst -> site.publish(
                                1, Stream.generate(() -> large).limit(100).toArray(String[]::new))))
                .thenRequest(1)
                .then(() -> cluster.advance(SOON))
                .expectNext(RESET)
                .thenCancel()
                .verify(LONG);

        assertThat(reading.seen()).hasSize(1000).containsOnly("x");
        assertThat(site.streams(0).counts().bufferedBytes.get()).isBetween(24L << 20, 32L << 20);
        site.connect(quiet, site.streams(0).of(site.topic(0, "quiet")));
        assertThat(quiet.seen()).containsExactly("kept");
    }

    @Test
    void thousandsOfTopicsAreServedAndClosedOnceIdle() {
        List<Browser<String>> browsers = new ArrayList<>();
        for (int user = 0; user < 2000; user++) {
            Browser<String> browser = new Browser<>();
            browser.connect(site.streams(0).of(site.topic(0, "user." + user)));
            browsers.add(browser);
        }
        cluster.advance(SOON);
        site.publish(site.topic(1, "user.1999"), "hello");
        assertThat(browsers.get(1999).seen()).containsExactly("hello");

        browsers.forEach(Browser::disconnect);
        cluster.advance(Duration.ofMinutes(6));
        site.publish(site.topic(1, "user.1999"), "unheard");

        assertThat(site.streams(0).counts().clients).hasValue(0);
        assertThat(site.streams(0).counts().bufferedBytes).hasValue(0);
    }

    @Test
    void aCausalTopicResumesFromTheBuffer() {
        IntFunction<Topic<String>> chat = node -> cluster.node(node).causalTopic("chat", Codecs.utf8());
        site.open(site.streams(1).of(chat.apply(1))).disconnect();
        Browser<String> browser = site.open(site.streams(0).of(chat.apply(0)));
        site.publish(chat.apply(2), "question");
        browser.disconnect();
        site.publish(chat.apply(0), "answer");

        site.connect(browser, site.streams(1).of(chat.apply(1)));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("question", "answer");
    }

    @Test
    void aTopicAndItsEnvelopesHaveTheirOwnBuffers() {
        Browser<String> plain = site.open(site.news(0));
        Browser<String> tenants = site.open(site.streams(0)
                .of(site.topic(0, "news").envelopes())
                .map(envelope -> envelope.headers().get("tenant") + envelope.value()));

        cluster.await(site.topic(1, "news").publish("!", Headers.of("tenant", "acme")), LONG);
        cluster.advance(SOON);

        assertThat(plain.seen()).containsExactly("!");
        assertThat(tenants.seen()).containsExactly("acme!");
    }

    @Test
    void aMapStreamsASnapshotAndThenChangesUntilTheInstanceLeaves() {
        ReplicatedMap<String, String> remote = cluster.node(1).map("flags", Codecs.utf8());
        BrowserStream<MapEntry<String, String>> flags = site.streams(0)
                .of(cluster.node(0).map("flags", Codecs.utf8()))
                .filter(entry -> !entry.key().equals("secret"));
        Browser<MapEntry<String, String>> early = new Browser<>();
        site.connect(early, flags);
        assertThat(early.seen()).containsExactly(SNAPSHOT, SYNCED);
        cluster.await(remote.put("a", "1").then(remote.put("secret", "2")), LONG);
        cluster.advance(SOON);

        Browser<MapEntry<String, String>> browser = new Browser<>();
        site.connect(browser, flags);
        cluster.await(remote.remove("a"), LONG);
        cluster.advance(Duration.ofSeconds(20));
        site.stop(0);

        assertThat(browser.seen())
                .containsExactly(SNAPSHOT, new MapEntry<>("a", "1"), SYNCED, new MapEntry<String, String>("a", null));
        assertThat(browser.events).hasSize(5);
        assertThat(browser.isConnected()).isFalse();
    }

    @Test
    void aNewClientCanStartWithRecentMessagesWhichAreNotRepeatedWhenItResumes() {
        site.publish(1, "a", "b");
        site.publish(2, "c");
        site.publish(site.topic(1, "room"), "x", "y", "z");
        Browser<String> browser = site.open(site.news(0).withRecent(2));
        site.connect(browser, site.news(1).withRecent(2));
        site.publish(1, "d");

        assertThat(browser.seen()).containsExactly("b", "c", "d");
        assertThat(site.open(site.news(2).withRecent(100)).seen()).containsExactly("a", "b", "c", "d");
        assertThat(site.open(site.streams(0).of(site.topic(0, "room")).withRecent(2))
                        .seen())
                .containsExactly("y", "z");
    }

    @Test
    void aNewClientOfAnInstanceThatHasLeftStartsFromNowElsewhere() {
        site.publish(1, "old1", "old2", "old3");
        cluster.await(cluster.node(0).leave(), LONG);
        cluster.advance(SOON);
        Browser<String> browser = site.open(site.news(0));
        site.connect(browser, site.news(1));
        assertThat(browser.seen()).isEmpty();
    }

    @Test
    void aPublisherThatReturnsFromALongPartitionIsNotRepeated() {
        Browser<String> browser = site.open(room(0));
        Topic<String> room = site.topic(2, "room");
        site.publish(room, "a", "b");
        Partition partition = cluster.partition(Set.of(2), Set.of(0, 1));
        cluster.advance(Duration.ofMinutes(9));
        partition.heal();
        cluster.awaitMembership(LONG);
        cluster.advance(Duration.ofMinutes(4));
        site.connect(browser, room(1));
        cluster.advance(LONG);
        assertThat(browser.seen()).containsExactly("a", "b", RESET, RESET);
    }

    @Test
    void aClockThatIsThirtySecondsBehindHidesNoLoss() {
        StreamCluster skewed =
                new StreamCluster(SimulatedCluster.builder().members(3).start(), node -> node == 2 ? -30_000 : 0);
        skewed.cluster.advance(LONG);
        Browser<String> browser = skewed.open(skewed.news(0));
        browser.disconnect();
        skewed.publish(2, "a");
        skewed.stop(2);
        skewed.restart(2);
        skewed.connect(browser, skewed.news(2));
        skewed.cluster.advance(LONG);
        assertThat(browser.seen()).containsAnyOf("a", RESET);
    }

    @Test
    void aSecondLossOfAPublisherIsReported() {
        Browser<String> browser = site.open(site.news(0));
        site.publish(2, "a");
        Partition first = cluster.partition(Set.of(2), Set.of(0, 1));
        cluster.advance(Duration.ofSeconds(30));
        browser.disconnect();
        first.heal();
        cluster.awaitMembership(LONG);
        site.publish(2, "b");
        Partition unused = cluster.partition(Set.of(2), Set.of(0, 1));
        site.publish(2, "lost");
        site.crash(2);
        cluster.advance(Duration.ofSeconds(30));
        int before = browser.seen().size();
        site.connect(browser, site.news(0));
        cluster.advance(LONG);
        assertThat(browser.seen().subList(before, browser.seen().size())).contains(RESET);
    }

    @Test
    void aMessageOfATopicThatBecameIdleIsReplayed() {
        Browser<String> browser = site.open(room(0));
        browser.disconnect();
        site.publish(site.topic(2, "room"), "a");
        makeRoomIdle();
        site.connect(browser, room(1));
        cluster.advance(LONG);
        assertThat(browser.seen()).containsExactly("a");
    }

    @Test
    void aCaughtUpClientOfAnIdleTopicMovesWithoutAReset() {
        Browser<String> browser = site.open(room(0));
        site.publish(site.topic(2, "room"), "a");
        makeRoomIdle();
        site.connect(browser, room(1));
        cluster.advance(LONG);
        assertThat(browser.seen()).containsExactly("a");
    }

    @Test
    void aMapClientThatStopsReadingIsEnded() {
        StepVerifier.create(
                        site.streams(0)
                                .of(cluster.node(0).map("flags", Codecs.utf8()))
                                .resume(null),
                        2)
                .then(() -> cluster.advance(SOON))
                .expectNextCount(2)
                .then(() -> cluster.advance(Duration.ofSeconds(31)))
                .expectComplete()
                .verify(LONG);
    }

    private BrowserStream<String> room(int node) {
        return site.streams(node).of(site.topic(node, "room"));
    }

    private void makeRoomIdle() {
        for (int user = 0; user < 1500; user++) {
            site.topic(2, "user." + user).publish("x").subscribe();
        }
        cluster.advance(Duration.ofSeconds(30));
    }
}
