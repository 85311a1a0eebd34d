package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.codec.JsonCodec;
import dev.grapevine.replicated.Conflicts;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A codec's exception often quotes its input, which the log must not. Reactor logs the errors that a test leaves unhandled. */
@NullMarked
class DecodingLogTest {

    private static final String SECRET = "4111-1111";

    /** Fails on everything but a number, in both directions. */
    private static final class NumberCodec implements Codec<String> {
        @Override
        public String name() {
            return "numbers";
        }

        @Override
        public Bytes encode(String value) {
            return Bytes.utf8(parse(value));
        }

        @Override
        public String decode(Bytes bytes) {
            return parse(bytes.utf8());
        }

        static String parse(String text) {
            return Integer.valueOf(text).toString();
        }
    }

    record Card(long number) {}

    record Wallet(Map<String, List<Card>> cards) {}

    private static final Codec<String> NUMBERS = new NumberCodec();
    private static final Codec<String> TEXT = Codecs.utf8();

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();
    private final Grapevine writer = cluster.node(0);
    private final Grapevine reader = cluster.node(1);

    @BeforeEach
    void join() {
        cluster.awaitMembership(Duration.ofSeconds(10));
    }

    @Test
    void anUndecodableMessageIsNotQuoted() {
        reader.topic("t", NUMBERS).messages().subscribe();

        assertOnlyNamesTheFault(writer.topic("t", TEXT).publish(SECRET), "topic 't'");
    }

    @Test
    void aHookGetsTheCodecsOwnErrorWhichIsNotQuotedIfRethrown() {
        SubscriberOptions rethrowing = SubscriberOptions.defaults().withUndecodable((message, error) -> {
            assertThat(error).hasMessageContaining(SECRET);
            throw Exceptions.propagate(error);
        });
        reader.topic("t", NUMBERS).with(rethrowing).messages().subscribe();

        assertOnlyNamesTheFault(writer.topic("t", TEXT).publish(SECRET), "topic 't'");
    }

    @Test
    void anUndecodableEntryIsNotQuotedNorByTheExceptionOfAStrictRead() {
        settle(writer.map("m", TEXT).put("k", SECRET));

        assertOnlyNamesTheFault(
                Mono.fromRunnable(() -> reader.map("m", NUMBERS).get("k")),
                "An entry of 'm'",
                "UnreadableEntryException");
    }

    @Test
    void anUndecodableAtomicValueIsNotQuoted() {
        settle(writer.atomicMap("a", TEXT, Replicas.all()).put("k", SECRET));

        assertOnlyNamesTheFault(reader.atomicMap("a", NUMBERS, Replicas.all()).get("k"), "atomic map 'a'");
    }

    @Test
    void theValuesOfAFailedMergeAreNotQuoted() {
        MapOptions<String> merged =
                MapOptions.<String>defaults().withConflicts(Conflicts.merged((one, two) -> NumberCodec.parse(one)));
        var map = reader.map("m", TEXT, TEXT, merged);

        assertOnlyNamesTheFault(
                Mono.when(writer.map("m", TEXT).put("k", SECRET + "a"), map.put("k", SECRET + "b"))
                        .then(Mono.delay(Duration.ofSeconds(1), cluster.scheduler()))
                        .doOnNext(replicated -> map.get("k")),
                "merge concurrent values of 'm'");
    }

    @Test
    void aJsonFaultIsLocatedByItsFieldsWithoutTheKeysOfMaps() {
        settle(writer.map("m", TEXT).put("k", "{\"cards\":{\"%s\":[{\"number\":\"%<s\"}]}}".formatted(SECRET)));

        assertThat(LogLines.all(() -> reader.map("m", JsonCodec.of(Wallet.class))
                        .withLenientReads()
                        .get("k")))
                .contains("InvalidFormatException ($.cards.*[0].number as long)")
                .doesNotContain(SECRET);
    }

    @Test
    void neitherSideQuotesAnUndecodableRequest() {
        settle(reader.service("s", NUMBERS, TEXT).serve(request -> Mono.just("")));

        assertOnlyNamesTheFault(
                writer.service("s", TEXT, TEXT).request(SECRET), "handler of service 's'", "RemoteFailureException");
    }

    @Test
    void anUndecodableReplyIsNotQuoted() {
        settle(reader.service("s", TEXT, TEXT).serve(request -> Mono.just(SECRET)));

        assertOnlyNamesTheFault(writer.service("s", TEXT, NUMBERS).request(""), "service 's'", "unreadable reply");
    }

    @Test
    void neitherSideQuotesAnUnencodableReply() {
        settle(reader.service("s", TEXT, NUMBERS).serve(request -> Mono.just(SECRET)));

        assertOnlyNamesTheFault(
                writer.service("s", TEXT, TEXT).request(""), "handler of service 's'", "RemoteFailureException");
    }

    @Test
    void anUndecodableJobIsNotQuoted() {
        settle(reader.queue("q", NUMBERS).work(job -> Mono.empty()));

        assertOnlyNamesTheFault(writer.queue("q", TEXT).send(SECRET), "queue 'q'");
    }

    @Test
    void theDeadLetterOfAnUnencodableJobIsNotQuoted() {
        assertOnlyNamesTheFault(
                writer.queue("q", NUMBERS).sendAll(Flux.just(SECRET)).then(), "gave up a job of queue 'q'");
    }

    @Test
    void aCacheKeyThatCannotBeEncodedOrDecodedIsNotQuoted() {
        var text = new SharedCaches(writer, cluster.scheduler()).registerTracked("c", TEXT, key -> {}, () -> {});
        var numbers = new SharedCaches(reader, cluster.scheduler()).registerTracked("c", NUMBERS, key -> {}, () -> {});
        cluster.advance(Duration.ofSeconds(2));

        assertOnlyNamesTheFault(Mono.fromRunnable(() -> text.evict(SECRET)), "Cache c: failed to decode");
        assertOnlyNamesTheFault(Mono.fromRunnable(() -> numbers.evict(SECRET)), "Cache c: failed to encode");
    }

    private void assertOnlyNamesTheFault(Mono<?> call, String... expected) {
        assertThat(LogLines.all(() -> settle(call)))
                .doesNotContain(SECRET)
                .contains(expected)
                .contains("java.lang.NumberFormatException", "NumberCodec.parse(DecodingLogTest.java:");
    }

    private void settle(Mono<?> call) {
        call.subscribe();
        cluster.advance(Duration.ofSeconds(2));
    }
}
