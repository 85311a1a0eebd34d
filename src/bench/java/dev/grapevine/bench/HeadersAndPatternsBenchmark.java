package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import reactor.core.publisher.Flux;

/**
 * {@link FanoutBenchmark} for messages with a trace header, and for subscribers of patterns, beside plain messages. Run:
 * {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.HeadersAndPatternsBenchmark}, with the same arguments.
 *
 * <p>The header is built and read for each message.
 */
public final class HeadersAndPatternsBenchmark {

    private HeadersAndPatternsBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs
     * @throws IOException if a process cannot be started
     */
    public static void main(String[] args) throws IOException {
        Map<String, String> kinds = new LinkedHashMap<>();
        kinds.put("Grapevine", GrapevineFanout.class.getName());
        kinds.put("Grapevine (single calls)", CallsFanout.class.getName());
        kinds.put("traceparent", HeaderFanout.class.getName());
        kinds.put("1 pattern", PatternFanout.class.getName());
        kinds.put("1000 patterns", ManyPatternsFanout.class.getName());
        new FanoutBenchmark(kinds, new Arguments(args)).run();
    }

    /** The publisher builds a header for each message, and each subscriber reads it. */
    static final class HeaderFanout extends GrapevineFanout {

        private static final String NAME = "traceparent";
        private static final String VALUE = "00-5d1c3a7e90b24f68a1c04e7b3f92d856-7a41c9e20b6d3f58-01";

        HeaderFanout(Placement placement, Board board) {
            super(placement, board);
        }

        @Override
        void subscribe(Grapevine node, Topic<Bytes> topic, Consumer<Bytes> receiver) {
            topic.envelopes()
                    .messages()
                    .filter(message -> VALUE.equals(message.value().headers().get(NAME)))
                    .subscribe(message -> receiver.accept(message.value().value()), Throwable::printStackTrace);
        }

        @Override
        public void burst(byte[] message, int count) {
            Bytes payload = Bytes.wrap(message);
            topic().envelopes()
                    .publishAll(Flux.range(0, count).map(i -> new Envelope<>(payload, Headers.of(NAME, VALUE))))
                    .block(PATIENCE);
        }

        @Override
        public void publish(byte[] message) {
            topic().publish(Bytes.wrap(message), Headers.of(NAME, VALUE)).subscribe();
        }
    }

    /** Each receiver subscribes to a pattern that matches the topic. */
    static class PatternFanout extends GrapevineFanout {

        PatternFanout(Placement placement, Board board) {
            super(placement, board);
        }

        @Override
        void subscribe(Grapevine node, Topic<Bytes> topic, Consumer<Bytes> receiver) {
            node.matching("*", Codecs.bytes())
                    .messages()
                    .subscribe(message -> receiver.accept(message.value()), Throwable::printStackTrace);
        }
    }

    /** Each receiver also subscribes to 999 patterns that do not match. */
    static final class ManyPatternsFanout extends PatternFanout {

        ManyPatternsFanout(Placement placement, Board board) {
            super(placement, board);
        }

        @Override
        void subscribe(Grapevine node, Topic<Bytes> topic, Consumer<Bytes> receiver) {
            for (int i = 1; i < 1_000; i++) {
                String pattern = i % 2 == 0 ? "other-" + i + ".>" : "*.other-" + i;
                node.matching(pattern, Codecs.bytes()).messages().subscribe();
            }
            super.subscribe(node, topic, receiver);
        }
    }
}
