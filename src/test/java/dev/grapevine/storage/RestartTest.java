package dev.grapevine.storage;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedRegister;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.transport.Transport;
import dev.grapevine.transport.rsocket.RSocketTransport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What members have after all of them have stopped. */
class RestartTest extends StoredNodes {

    private static final Duration HOUR = Duration.ofHours(1);

    @Tag("ci")
    @ParameterizedTest
    @CsvSource({"EVERY_SECOND, false", "EVERY_SECOND, true", "ALWAYS, false", "NEVER, false"})
    void theWriterAndItsPeerEachRestoreEveryDataTypeExceptPresence(SyncPolicy sync, boolean fromSnapshot) {
        Grapevine writer = start(inMemory().storage(root.resolve("writer"), sync));
        Grapevine peer = start(inMemory(writer).storage(root.resolve("peer"), sync));
        writeEveryType(writer);
        Await.until(
                "the peer has all writes",
                () -> state(peer).equals(state(writer))
                        && presence(peer).snapshot().size() == 1);
        if (fromSnapshot) {
            writeUntilSnapshot(writer, "writer");
            writeUntilSnapshot(peer, "peer");
        }
        stop(writer, peer);

        for (String directory : List.of("writer", "peer")) {
            Grapevine restored = load(stored(directory));
            assertThat(state(restored))
                    .as(directory)
                    .containsExactly(
                            Map.of("kept", "second"),
                            Set.of("kept"),
                            true,
                            false,
                            2L,
                            Map.of("kept", 5L),
                            List.of("second"),
                            List.of());
            assertThat(presence(restored).snapshot()).isEmpty();
            assertThat(status(restored).damagedFiles()).isEmpty();
        }
    }

    private static void writeEveryType(Grapevine node) {
        ReplicatedSet<String> set = node.set("set", Codecs.utf8());
        ReplicatedCounter counter = node.counter("counter");
        Flux.<Object>concat(
                        map(node).put("kept", "first").then(map(node).put("kept", "second")),
                        map(node).put("removed", "value").then(map(node).remove("removed")),
                        set.add("kept").then(set.add("removed")).then(set.remove("removed")),
                        node.flag("on").enable(),
                        node.flag("off").enable().then(node.flag("off").disable()),
                        counter.add(40)
                                .then(counter.reset())
                                .then(counter.add(3))
                                .then(counter.add(-1)),
                        windows(node).add("kept", 5),
                        windows(node).add("reset", 7).then(windows(node).reset("reset")),
                        register(node, "register")
                                .set("first")
                                .then(register(node, "register").set("second")),
                        register(node, "cleared")
                                .set("first")
                                .then(register(node, "cleared").clear()),
                        presence(node).enter("ann", "phone"))
                .blockLast(PATIENCE);
    }

    private static List<Object> state(Grapevine node) {
        return List.of(
                map(node).snapshot(),
                node.set("set", Codecs.utf8()).snapshot(),
                node.flag("on").isEnabled(),
                node.flag("off").isEnabled(),
                node.counter("counter").value(),
                windows(node).snapshot(),
                register(node, "register").siblings(),
                register(node, "cleared").siblings());
    }

    @Test
    void deadlinesPassWhileAllMembersAreStopped() {
        Grapevine first = start(stored("a"));
        Flux.<Object>concat(
                        logins(first).put("short", "ann"),
                        logins(first).put("long", "bob", HOUR.multipliedBy(3)),
                        windows(first).add("ann", 5))
                .blockLast(PATIENCE);
        stop(first);

        Grapevine soon = loadAfter(Duration.ofMinutes(50));
        assertThat(logins(soon).snapshot()).containsOnlyKeys("short", "long");
        assertThat(windows(soon).value("ann")).isEqualTo(5);
        stop(soon);
        Grapevine later = loadAfter(Duration.ofMinutes(70));
        assertThat(logins(later).snapshot()).containsOnlyKeys("long");
        assertThat(windows(later).value("ann")).isZero();
        stop(later);
        assertThat(logins(loadAfter(Duration.ofMinutes(190))).snapshot()).isEmpty();
    }

    @Test
    void aTouchExtendsTheStoredDeadline() {
        Grapevine first = start(stored("a"));
        logins(first).putAll(Map.of("touched", "ann", "idle", "bob")).block(PATIENCE);
        stop(first);
        Grapevine second = start(stored("a").environment(withClockShiftedBy(Duration.ofMinutes(50))));
        assertThat(logins(second).touch("touched").block(PATIENCE)).isTrue();
        stop(second);

        assertThat(logins(loadAfter(Duration.ofMinutes(100))).snapshot()).containsOnlyKeys("touched");
    }

    private Grapevine loadAfter(Duration time) {
        return load(stored("a").environment(withClockShiftedBy(time)));
    }

    @Test
    void concurrentValuesAreRestoredAndALaterWriteReplacesThemAll() {
        Grapevine a = start(stored("a"));
        Grapevine b = load(stored("b", a));
        Mono.when(register(a, "register").set("a"), register(b, "register").set("b"))
                .block(PATIENCE);
        b.join().block(PATIENCE);
        Await.until("both have both values", () -> Stream.of(a, b)
                .allMatch(node -> register(node, "register").siblings().size() == 2));
        stop(a, b);

        Grapevine writer = start(stored("a"));
        assertThat(register(writer, "register").siblings()).containsExactlyInAnyOrder("a", "b");
        register(writer, "register").set("resolved").block(PATIENCE);
        Grapevine reader = start(stored("b", writer));

        Await.until(
                "one value is left",
                () -> register(reader, "register").siblings().equals(List.of("resolved")));
    }

    @ParameterizedTest
    @CsvSource({
        "current, stale, empty", "current, empty, stale", "stale, current, empty",
        "stale, empty, current", "empty, current, stale", "empty, stale, current"
    })
    @Tag("full")
    void nothingRemovedReturnsWhateverTheOrderOfRestarts(String first, String second, String third) {
        Grapevine current = start(stored("current"));
        Grapevine stale = start(stored("stale", current));
        stale.set("emptied", Codecs.utf8())
                .add("element")
                .then(stale.flag("flag").enable())
                .block(PATIENCE);
        put(stale, "kept", "removed");
        stop(stale);
        awaitKeys(Set.of("kept", "removed"), current);
        Mono.when(
                        map(current).remove("removed"),
                        current.set("emptied", Codecs.utf8()).remove("element"),
                        current.flag("flag").disable())
                .block(PATIENCE);
        put(current, "added");
        stop(current);

        Grapevine one = start(stored(first));
        Grapevine two = start(stored(second, one));
        two.ready().block(PATIENCE);
        Grapevine three = start(stored(third, two));

        awaitKeys(Set.of("kept", "added"), one, two, three);
        Await.until("the emptied stores are empty", () -> Stream.of(one, two, three)
                .allMatch(RestartTest::hasEmptiedStores));
        stop(one, two, three);
        for (String directory : List.of("stale", "empty")) {
            Grapevine restored = load(stored(directory));
            assertThat(keys(restored)).containsOnly("kept", "added");
            assertThat(hasEmptiedStores(restored)).isTrue();
        }
    }

    private static boolean hasEmptiedStores(Grapevine node) {
        return node.set("emptied", Codecs.utf8()).size() == 0
                && !node.flag("flag").isEnabled();
    }

    @ParameterizedTest(name = "the peer restarts too: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("ci")
    void aRestartedMemberFetchesOnlyWhatItMissed(boolean peerRestarts) {
        int entries = 20_000;
        Grapevine peer = start(stored("peer"));
        map(peer)
                .putAll(Flux.range(0, entries).map(i -> Map.entry("key " + i, "v".repeat(200))))
                .block(PATIENCE);
        long whole = bytesToCatchUp(peer);
        Flux.range(0, 50)
                .flatMap(i -> map(peer).remove("key " + i * 400).then(map(peer).put("new " + i, "v".repeat(200))))
                .blockLast(PATIENCE);
        if (peerRestarts) {
            stop(peer);
        }

        long missed = bytesToCatchUp(peerRestarts ? start(stored("peer")) : peer);

        System.out.println("Bytes for " + entries + " entries: " + whole + ", for 100 missed changes: " + missed);
        assertThat(whole).isGreaterThan(entries * 200L);
        assertThat(missed).isBetween(50 * 200L, whole / 20);
    }

    private long bytesToCatchUp(Grapevine peer) {
        LongAdder received = new LongAdder();
        Transport transport = MeteredTransport.of(RSocketTransport.create(LinkLimits.defaults(), CLUSTER), received);
        Grapevine member = start(stored("member", peer).transport(transport));
        member.ready().block(PATIENCE);
        assertThat(map(member).snapshot().equals(map(peer).snapshot()))
                .as("a ready member has caught up")
                .isTrue();
        stop(member);
        return received.sum();
    }

    private static ReplicatedMap<String, String> logins(Grapevine node) {
        return node.map(
                "logins",
                Codecs.utf8(),
                Codecs.utf8(),
                MapOptions.<String>defaults().withTimeToLive(HOUR));
    }

    private static KeyedCounters<String> windows(Grapevine node) {
        return node.counters("windows", Codecs.utf8(), HOUR);
    }

    private static ReplicatedRegister<String> register(Grapevine node, String name) {
        return node.register(name, Codecs.utf8());
    }

    private static Presence<String, String> presence(Grapevine node) {
        return node.presence("presence", Codecs.utf8(), Codecs.utf8());
    }
}
