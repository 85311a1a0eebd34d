package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.test.StepVerifier;

@Tag("ci")
class KeyedStreamTest {

    private final StreamCluster site = new StreamCluster(3);
    private final SimulatedCluster cluster = site.cluster;

    @Test
    void aClientReceivesItsKeysInOrderAndResumesOnAnotherInstance() {
        Browser<String> browser = site.open(site.select(0, "ann", "room"));
        site.notify(1, "ann:1", "bob:2", "room:3");
        browser.disconnect();
        site.notify(2, "room:4", "bob:5");
        site.notify(0, "ann:6", ":nobody");

        site.connect(browser, site.select(2, "ann", "room"));
        site.notify(1, "bob:7", "ann:8");
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("ann:1", "room:3", "room:4", "ann:6", "ann:8");
    }

    @Test
    void aKeyThatIsAddedOnResumingStartsAtTheCursorForEveryPublisher() {
        site.notify(1, "bob:makes the publisher known");
        Browser<String> browser = site.open(site.select(0, "ann"));
        site.notify(1, "room:1");
        site.notify(2, "room:2", "ann:3");
        browser.disconnect();
        site.notify(1, "room:4");

        site.connect(browser, site.select(1, "ann", "room"));

        assertThat(browser.seen()).containsExactly("ann:3", "room:4");
    }

    @Test
    void aServerRenderedPageStartsExactlyAtItsCursor() {
        site.notify(1, "ann:rendered");
        Browser<String> page = new Browser<>();
        page.cursor = cluster.await(site.select(0, "ann").cursor(), LONG);
        site.notify(2, "ann:while loading", "bob:other");

        site.connect(page, site.select(1, "ann"));

        assertThat(page.seen()).containsExactly("ann:while loading");
        assertThat(site.streams(0).counts().clients).hasValue(0);
    }

    @Test
    void aPageThatALeavingInstanceRendersIsReset() {
        cluster.await(cluster.node(0).leave(), LONG);
        cluster.advance(SOON);
        Browser<String> page = new Browser<>();
        page.cursor = cluster.await(site.select(0, "ann").cursor(), LONG);

        site.connect(page, site.select(1, "ann"));

        assertThat(page.seen()).containsExactly(RESET);
    }

    @Test
    void aMessageWakesOnlyTheClientsOfItsKey() {
        IntStream.range(0, 1000).forEach(user -> new Browser<String>().connect(site.select(0, "user" + user)));
        site.notify(1, "first:makes the publisher known");
        long before = site.wakeUps;

        site.notify(1, "user7:hello", "absent:hello");

        assertThat(site.wakeUps - before).isEqualTo(1);
    }

    @Test
    void recentMessagesAreCountedPerClient() {
        for (int line = 1; line <= 4; line++) {
            site.notify(line % 3, "room:" + line, "other:a", "other:b", "ann:" + line);
        }

        Browser<String> browser = site.open(site.select(0, "room").withRecent(3));
        site.connect(browser, site.select(1, "room").withRecent(3));

        assertThat(browser.seen()).containsExactly("room:2", "room:3", "room:4");
        assertThat(site.open(site.select(1, "room", "ann")
                                .filter(line -> !line.endsWith("4"))
                                .withRecent(3))
                        .seen())
                .containsExactly("ann:2", "room:3", "ann:3");
    }

    @Test
    void theEvictionOfOtherKeysResetsNoConnectedClient() {
        StepVerifier.create(site.select(0, "ann").resume(null), 1)
                .then(() -> cluster.advance(SOON))
                .expectNextCount(1)
                .then(() -> {
                    site.notify(1, "bob:expires");
                    cluster.advance(Duration.ofMinutes(6));
                    site.notify(1, "ann:kept");
                })
                .thenRequest(2)
                .then(() -> cluster.advance(SOON))
                .expectNextMatches(event -> event.kind() == StreamEvent.Kind.HEARTBEAT)
                .expectNextMatches(event -> "ann:kept".equals(event.value()))
                .thenCancel()
                .verify(LONG);
    }

    @Test
    void aClientThatDoesNotReadIsResetOnceItsOwnMessageIsEvicted() {
        StepVerifier.create(site.select(0, "ann").resume(null).map(StreamEvent::kind), 1)
                .then(() -> cluster.advance(SOON))
                .expectNextCount(1)
                .then(() -> {
                    site.notify(1, "ann:expires");
                    cluster.advance(Duration.ofMinutes(6));
                })
                .thenRequest(1)
                .then(() -> cluster.advance(SOON))
                .expectNext(RESET)
                .thenCancel()
                .verify(LONG);
    }

    @Test
    void aCrashCausesOneResetEvenIfNoMessageOfThatMemberHasArrived() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        site.crash(2);
        cluster.advance(Duration.ofSeconds(30));
        site.connect(browser, site.select(1, "ann"));

        assertThat(browser.seen()).containsExactly(RESET);
    }

    @Test
    void aFailingKeyFunctionResetsEveryClient() {
        Browser<String> browser = site.open(site.select(0, "ann"));

        site.notify(1, "ann:1", "no separator", "ann:2");

        assertThat(browser.seen()).containsExactly("ann:1", RESET, "ann:2");
    }

    @Test
    void aKeyFunctionThatThrowsAnErrorDoesNotEndTheStream() {
        KeyedBrowserStream<String> orders = site.streams(0).keyed(site.topic(0, "orders"), text -> {
            if (text.equals("b")) {
                throw new AssertionError("not implemented");
            }
            return "ann";
        });
        Browser<String> browser = site.open(orders.select("ann"));

        site.publish(site.topic(1, "orders"), "a", "b", "c");

        assertThat(browser.seen()).containsExactly("a", RESET, "c");
    }

    @Test
    void aClientThatDoesNotReadIsResetOnceAGapIsEvicted() {
        StepVerifier.create(site.select(0, "ann").resume(null).map(StreamEvent::kind), 1)
                .then(() -> cluster.advance(SOON))
                .expectNextCount(1)
                .then(() -> {
                    site.notify(1, ":nobody", "bob:1", "no separator", "bob:2");
                    cluster.advance(Duration.ofMinutes(6));
                })
                .thenRequest(1)
                .then(() -> cluster.advance(SOON))
                .expectNext(RESET)
                .thenCancel()
                .verify(LONG);
    }

    @Test
    void aKeyWithoutClientsOrEntriesTakesNoMemory() {
        KeyIndex index = new KeyIndex();
        KeyIndex.Selection selection = index.select(List.of("ann", "bob"));
        assertThat(index.add("ann", 0)).isTrue();
        assertThat(index.add("eve", 1)).isFalse();
        assertThat(index.size()).isEqualTo(2);

        selection.release();
        index.evict(0);
        index.evict(1);

        assertThat(index.size()).isZero();
        assertThat(index.bytes()).isZero();
    }

    @Test
    void aStreamThatIsDeclaredLateIsBufferedFromThenOn() {
        KeyedBrowserStream<String> late = site.streams(0).keyed(site.topic(0, "late"), text -> text);
        cluster.advance(SOON);
        site.publish(site.topic(1, "late"), "ann");
        site.stop(1);

        assertThat(site.open(late.select("ann").withRecent(1)).seen()).containsExactly("ann");
    }

    @Test
    void declaringPerRequestAndSelectingTooManyKeysAreRefused() {
        Topic<String> topic = site.topic(0, "misused");
        assertThatThrownBy(
                        () -> IntStream.range(0, 9).forEach(i -> site.streams(0).keyed(topic, text -> text + i)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("once at startup");
        assertThatThrownBy(() -> site.select(
                        0,
                        IntStream.rangeClosed(0, 10_000).mapToObj(i -> "k" + i).toArray(String[]::new)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("10001");
    }
}
