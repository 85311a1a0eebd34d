package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static dev.grapevine.spring.web.StreamEvent.Kind.SNAPSHOT;
import static dev.grapevine.spring.web.StreamEvent.Kind.SYNCED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

class FilteredMapStreamTest {

    private final StreamCluster site = new StreamCluster(1);
    private final ReplicatedMap<String, String> map = site.cluster.node(0).map("tickets", Codecs.utf8());
    private final BrowserStream<MapEntry<String, String>> tickets =
            site.streams(0).of(map);
    private final BrowserStream<MapEntry<String, String>> open =
            tickets.filter(entry -> entry.value().equals("open"));

    @Test
    void aClientLearnsOfRemovalsOnlyForTheKeysThatItHasSeen() {
        assertThat(afterTheSnapshot(open))
                .containsExactly(new MapEntry<>("a", null), new MapEntry<>("b", null), new MapEntry<>("a", "open"));
    }

    @Test
    void aPredicateThatRejectsRemovalsRevealsNoOtherKey() {
        assertThat(afterTheSnapshot(tickets.filter(entry -> "open".equals(entry.value()))))
                .containsExactly(new MapEntry<>("a", null), new MapEntry<>("b", null), new MapEntry<>("a", "open"));
    }

    @Test
    void aPredicateOnTheKeySelectsTheChangesAndRemovalsOfItsKeys() {
        assertThat(afterTheSnapshot(
                        tickets.filter(entry -> entry.key().length() == 1).map(FilteredMapStreamTest::text)))
                .containsExactly("a=closed", "b=null", "a=null", "a=open");
    }

    @Test
    void aPredicateThatAcceptsRemovalsRevealsNoOtherKey() {
        assertThat(afterTheSnapshot(notClosed(tickets).map(FilteredMapStreamTest::text)))
                .containsExactly("a=null", "b=null", "a=open");
    }

    @Test
    void aPredicateThatAcceptsOnlyRemovalsRevealsNoKey() {
        write(map.put("a", "open"));
        Browser<String> browser = new Browser<>();
        site.connect(browser, tickets.filter(entry -> entry.value() == null).map(MapEntry::key));
        write(map.remove("a"));

        assertThat(browser.seen()).containsExactly(SNAPSHOT, SYNCED);
    }

    @Test
    void onlyTheExpiryOfAShownKeyIsSent() {
        ReplicatedMap<String, String> brief = site.cluster
                .node(0)
                .map(
                        "brief",
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withTimeToLive(SOON.multipliedBy(10)));
        write(brief.putAll(Map.of("a", "open", "secret", "closed")));
        Browser<MapEntry<String, String>> browser = new Browser<>();
        site.connect(browser, notClosed(site.streams(0).of(brief)));
        site.cluster.advance(LONG);

        assertThat(browser.seen())
                .containsExactly(SNAPSHOT, new MapEntry<>("a", "open"), SYNCED, new MapEntry<>("a", null));
    }

    @Test
    void aClientThatMovesToAnotherInstanceLearnsOnlyOfTheRemovalsOfItsNewSnapshot() {
        StreamCluster pair = new StreamCluster(2);
        ReplicatedMap<String, String> first = pair.cluster.node(0).map("tickets", Codecs.utf8());
        ReplicatedMap<String, String> second = pair.cluster.node(1).map("tickets", Codecs.utf8());
        pair.cluster.await(first.putAll(Map.of("a", "open", "b", "open", "x", "closed", "y", "closed")), LONG);
        Browser<MapEntry<String, String>> browser = new Browser<>();
        pair.connect(browser, notClosed(pair.streams(0).of(first)));
        browser.disconnect();
        browser.events.clear();
        pair.cluster.await(first.remove("a").then(first.remove("x")), LONG);
        pair.cluster.advance(SOON);

        pair.connect(browser, notClosed(pair.streams(1).of(second)));
        pair.cluster.await(first.remove("y").then(first.remove("b")), LONG);
        pair.cluster.advance(SOON);

        assertThat(browser.seen())
                .containsExactly(SNAPSHOT, new MapEntry<>("b", "open"), SYNCED, new MapEntry<>("b", null));
    }

    @Test
    void aMapperAfterTheFilterConvertsRemovals() {
        assertThat(afterTheSnapshot(open.map(entry -> entry.key() + "=" + entry.value())))
                .containsExactly("a=null", "b=null", "a=open");
    }

    @Test
    void aMapperBeforeTheFilterConvertsRemovals() {
        assertThat(afterTheSnapshot(
                        tickets.map(entry -> entry.key() + "=" + entry.value()).filter(text -> text.endsWith("open"))))
                .containsExactly("a=null", "b=null", "a=open");
    }

    @Test
    void entriesOfAMapperThatNeedsTheValueAreRemovedUnderTheirNewKey() {
        assertThat(afterTheSnapshot(tickets.map(entry -> new MapEntry<>(
                                entry.key().toUpperCase(Locale.ROOT),
                                entry.value().length()))
                        .filter(entry -> entry.value() == 4)))
                .containsExactly(new MapEntry<>("A", null), new MapEntry<>("B", null), new MapEntry<>("A", 4));
    }

    @Test
    void removalsThatAMapperCannotExpressShareOneNewSnapshot() {
        Browser<String> browser =
                connect(open.map(entry -> entry.key() + entry.value().length()));
        write(map.remove("a").then(map.remove("b")));
        write(map.put("d", "open"));

        assertThat(browser.seen()).containsExactly(SNAPSHOT, "c4", SYNCED, "d4");
    }

    @Test
    void aPredicateThatFailsOnAValueRemovesTheShownEntryAndCausesAReset() {
        Browser<MapEntry<String, String>> browser =
                connect(tickets.filter(entry -> entry.value().charAt(3) == 'n'));
        write(map.put("a", "?"));
        write(map.put("a", "??"));
        write(map.put("secret", "?"));

        assertThat(browser.seen()).containsExactly(new MapEntry<>("a", null), RESET, RESET, RESET);
    }

    @Test
    void aMapperThatFailsOnAValueAndOnRemovalsCausesOneSnapshotWithoutTheEntry() {
        Browser<String> browser = connect(tickets.filter(entry -> entry.key().length() == 1)
                .map(entry -> entry.key() + entry.value().charAt(3)));
        write(map.put("a", "?"));
        site.cluster.advance(LONG);

        assertThat(browser.seen()).containsExactlyInAnyOrder(RESET, SNAPSHOT, RESET, "bn", "cn", SYNCED);
    }

    @Test
    void aPredicateThatFailsWithAnErrorDoesNotEndTheStream() {
        Browser<MapEntry<String, String>> browser = connect(tickets.filter(entry -> {
            if (entry.value() == null || entry.value().isEmpty()) {
                throw new AssertionError("expected");
            }
            return entry.value().equals("open");
        }));
        write(map.put("a", ""));
        write(map.remove("b"));

        assertThat(browser.seen()).containsExactly(new MapEntry<>("a", null), RESET, new MapEntry<>("b", null));
    }

    /** This predicate is also true for a removal. */
    private static BrowserStream<MapEntry<String, String>> notClosed(BrowserStream<MapEntry<String, String>> all) {
        return all.filter(entry -> !"closed".equals(entry.value()));
    }

    private static String text(MapEntry<String, String> entry) {
        return entry.key() + "=" + entry.value();
    }

    private <T> List<Object> afterTheSnapshot(BrowserStream<T> stream) {
        Browser<T> browser = connect(stream);
        write(map.put("a", "closed"));
        write(map.remove("b"));
        write(map.remove("secret"));
        write(map.remove("a"));
        write(map.put("a", "open"));
        return browser.seen();
    }

    private <T> Browser<T> connect(BrowserStream<T> stream) {
        write(Mono.when(map.put("a", "open"), map.put("b", "open"), map.put("c", "open"), map.put("secret", "closed")));
        Browser<T> browser = new Browser<>();
        site.connect(browser, stream);
        assertThat(browser.seen()).hasSize(5).startsWith(SNAPSHOT).endsWith(SYNCED);
        browser.events.clear();
        return browser;
    }

    private void write(Mono<?> change) {
        site.cluster.await(change, LONG);
        site.cluster.advance(SOON.multipliedBy(2));
    }
}
