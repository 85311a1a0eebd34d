package dev.grapevine.spring.web;

import static dev.grapevine.spring.web.StreamCluster.LONG;
import static dev.grapevine.spring.web.StreamCluster.SOON;
import static dev.grapevine.spring.web.StreamEvent.Kind.RESET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.Mutations;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Priority;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

@Tag("ci")
class FeedHandoverTest {

    private final StreamCluster site = new StreamCluster(3);
    private final SimulatedCluster cluster = site.cluster;

    private void deploy() {
        for (int node = 0; node < 3; node++) {
            site.stop(node);
            site.restart(node);
        }
    }

    @Test
    void aPageThatIsOfflineDuringTwoDeploysMissesNothing() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        site.notify(1, "ann:1");
        browser.disconnect();
        site.notify(2, "ann:2", "bob:x");
        site.notify(0, "ann:3");
        deploy();
        site.notify(1, "ann:4");
        deploy();

        site.connect(browser, site.select(2, "ann"));
        site.notify(0, "ann:5");
        cluster.advance(Duration.ofMinutes(7));
        site.connect(browser, site.select(1, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("ann:1", "ann:2", "ann:3", "ann:4", "ann:5");
    }

    @Test
    void recentMessagesSurviveADeployInOrderUntilTheirRetentionEnds() {
        for (int line = 1; line <= 5; line++) {
            site.notify(line % 3, "room:" + line);
        }
        cluster.advance(Duration.ofMinutes(3));
        deploy();

        assertThat(site.open(site.select(2, "room").withRecent(4)).seen())
                .containsExactly("room:2", "room:3", "room:4", "room:5");
        cluster.advance(Duration.ofSeconds(130));
        assertThat(site.open(site.select(2, "room").withRecent(4)).seen()).isEmpty();
    }

    @Test
    void anInstanceIsReadyOnlyOnceTheLastOldOneMayStop() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(
                0, Stream.generate(() -> "bob:" + "x".repeat(10_000)).limit(300).toArray(String[]::new));
        site.notify(0, "ann:1");
        site.stop(1);
        site.stop(2);

        cluster.restart(2);
        cluster.await(site.streams(2).ready(), LONG);
        site.stop(0);
        site.connect(browser, site.select(2, "ann"));

        assertThat(browser.seen()).containsExactly("ann:1");
    }

    @Test
    void aCrashIsStillReportedAfterADeploy() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(2, "ann:1");
        site.crash(2);
        cluster.advance(Duration.ofSeconds(30));
        site.restart(2);
        deploy();

        site.connect(browser, site.select(0, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly(RESET, "ann:1");
    }

    @Test
    void aNewInstanceReceivesWhatAMemberPublishesAfterItHasLeft() {
        site.notify(0, "ann:1");
        site.stop(2);
        cluster.await(cluster.node(0).leave(), LONG);
        cluster.restart(2);
        cluster.await(cluster.node(2).ready(), LONG);
        Browser<String> browser = site.open(site.select(2, "ann"));

        site.notify(0, "ann:while draining");
        cluster.advance(Duration.ofSeconds(3));

        assertThat(browser.seen()).containsExactly("ann:while draining");
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 200, 250, 300, 350, 400, 450, 500, 550})
    void anInstanceThatStopsWhileAnotherStartsResetsNoPage(int millisAfterTheStart) {
        cluster.faults().latency(Duration.ofMillis(30), Duration.ofMillis(15));
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(0, "ann:1");

        cluster.grow(4);
        cluster.advance(Duration.ofMillis(millisAfterTheStart));
        site.topic(0, "notices").publish("ann:2").subscribe();
        site.stop(0);
        site.connect(browser, site.select(3, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly("ann:1", "ann:2");
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 300, 500, 3_000})
    void anInstanceThatCrashesWhileAnotherStartsResetsItsPages(int millisAfterTheStart) {
        cluster.faults().latency(Duration.ofMillis(30), Duration.ofMillis(15));
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(0, "ann:1");

        cluster.grow(4);
        cluster.advance(Duration.ofMillis(millisAfterTheStart));
        site.crash(0);
        cluster.advance(Duration.ofSeconds(30));
        site.connect(browser, site.select(3, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).containsExactly(RESET, "ann:1");
    }

    @Test
    void aCursorNamesAnInstanceThatHasJustLeftForTheSuccessorThatCopiedFromIt() {
        site.stop(2);
        site.restart(2);
        Browser<String> browser = site.open(site.select(0, "ann"));
        Origin predecessor = cluster.node(2).self().origin();
        site.stop(2);
        cluster.advance(Duration.ofSeconds(15));

        Cursor cursor = Cursor.decode(
                Objects.requireNonNull(browser.cursor),
                Cursor.scope(cluster.node(0).cluster(), "notices"));

        assertThat(Objects.requireNonNull(cursor).witnessed).contains(Cursor.fingerprint(predecessor));
    }

    @Test
    void aCopyThatTakesTooLongIsLogged() {
        site.stop(1);
        site.stop(2);
        site.streams(0).stop();
        cluster.await(
                cluster.node(0)
                        .service("grapevine.streams", Codecs.byteArray(), Codecs.byteArray())
                        .serve(request ->
                                Flux.interval(SOON, cluster.scheduler()).map(tick -> new byte[1])),
                LONG);

        List<String> lines = LogLines.of(BrowserStreams.class.getName(), () -> {
            cluster.restart(2);
            cluster.await(site.streams(2).ready(), LONG);
        });

        assertThat(lines).anyMatch(line -> line.contains("'notices' within 30 s"));
    }

    @Test
    void anInstanceThatGetsNoCopyResetsOlderCursors() {
        Browser<String> browser = site.open(site.select(0, "ann"));
        browser.disconnect();
        site.notify(2, "ann:1");
        site.stop(2);
        site.streams(0).stop();
        site.streams(1).stop();
        site.restart(2);

        site.connect(browser, site.select(2, "ann"));

        assertThat(browser.seen()).containsExactly(RESET);
    }

    @Test
    void aPageThatReturnsWithinTheRetentionIsNotResetByAnEarlierDeploy() {
        site.notify(0, "ann:1");
        deploy();
        Browser<String> browser = site.open(site.select(0, "ann"));
        cluster.advance(Duration.ofSeconds(60));
        browser.disconnect();
        cluster.advance(Duration.ofSeconds(280));

        site.connect(browser, site.select(1, "ann"));
        cluster.advance(LONG);

        assertThat(browser.seen()).isEmpty();
    }

    @Test
    void aCopyHasThePayloadsAndHeadersThatTheOldVersionDidNotUnderstand() {
        Codec<String> oldVersion = new Codec<>() {
            @Override
            public String name() {
                return "old";
            }

            @Override
            public Bytes encode(String value) {
                return Bytes.utf8(value);
            }

            @Override
            public String decode(Bytes bytes) {
                return bytes.utf8().substring(0, 3);
            }
        };
        KeyedBrowserStream<String> unused =
                site.streams(0).keyed(cluster.node(0).topic("orders", oldVersion), text -> "ann");
        cluster.advance(SOON);
        cluster.await(site.topic(1, "orders").publish("new field", Headers.of("tenant", "acme")), LONG);
        site.publish(site.topic(1, "orders"), "?");
        site.stop(1);

        Browser<String> browser = site.open(site.streams(2)
                .keyed(site.topic(2, "orders").envelopes(), envelope -> "ann")
                .select("ann")
                .map(envelope -> envelope.headers().get("tenant") + "/" + envelope.value())
                .withRecent(2));

        assertThat(browser.seen()).containsExactly("acme/new field", "null/?");
    }

    @Test
    void aCopyKeepsGapsLargePayloadsAndAgesOnAnotherClock() {
        Bytes large = Bytes.utf8("x".repeat(100_000));
        Origin publisher = new Origin(new MemberId(1, 2), 3);
        LongFunction<BufferCopy> at = now -> new BufferCopy(
                new ReplayBuffer.Lineage(List.of(7, 8), now - 900),
                0,
                List.of(new BufferCopy.Stream(publisher, Priority.CRITICAL, 4, now - 20, 0)),
                List.of(new BufferCopy.Item(0, 5, now - 50, large), new BufferCopy.Item(0, 9, now, null)));

        List<byte[]> chunks = Objects.requireNonNull(
                HandoverFormat.encode(at.apply(1_000), 1_000).collectList().block());

        assertThat(chunks).allMatch(chunk -> chunk.length <= 32 << 10);
        assertThat(HandoverFormat.decode(chunks, 77_000)).isEqualTo(at.apply(77_000));
    }

    @Test
    void mutatedCopiesAndRequestsAreReadOrRejected() {
        BufferCopy copy = new BufferCopy(
                new ReplayBuffer.Lineage(List.of(7), 1),
                2,
                List.of(new BufferCopy.Stream(new Origin(new MemberId(1, 2), 3), Priority.NORMAL, 4, 5, 6)),
                List.of(new BufferCopy.Item(0, 5, 7, Bytes.utf8("text")), new BufferCopy.Item(0, 9, 8, null)));
        ByteArrayOutputStream chunks = new ByteArrayOutputStream();
        HandoverFormat.encode(copy, 10).toIterable().forEach(chunks::writeBytes);

        mutate(chunks.toByteArray(), bytes -> {
            BufferCopy read = HandoverFormat.decode(List.of(bytes), 10);
            return read.items().stream()
                    .map(item -> read.streams().get(item.stream()))
                    .toList(); // as a feed does
        });
        mutate(HandoverFormat.encode(new HandoverFormat.Request("t", Map.of(1L, 2L))), HandoverFormat::decodeRequest);
    }

    private static void mutate(byte[] valid, Function<byte[], Object> parser) {
        Mutations.of(bytes -> parser.apply(bytes.toArray()))
                .rejectedBy(UncheckedIOException.class, "Malformed handover")
                .overhead(512 << 10) // readUTF allocates by a 16-bit length
                .verify(Bytes.wrap(valid));
    }
}
