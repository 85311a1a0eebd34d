package dev.grapevine.spring.web;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.request.Serving;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Answers instances of 0.4.0, which ask for the key of a message that they cannot decode. Later versions never ask,
 * because no sample proves that two versions compute the same keys.
 */
final class KeyResponder {

    private static final String SERVICE = "grapevine.streams.keys";

    record Request(String topic, Bytes payload, List<Sample> samples) {}

    /** A message and its key at the caller, which identify the caller's key function. */
    record Sample(Bytes payload, String key) {}

    private KeyResponder() {}

    /** Answers from the declared sources of a topic. After an empty reply, the caller resets all its clients. */
    static Mono<Serving> serve(Grapevine grapevine, Function<String, List<FeedRegistry.Source<?>>> sources) {
        return grapevine
                .service(SERVICE, Codecs.byteArray(), Codecs.byteArray())
                .serve(call -> {
                    Request request = HandoverFormat.decodeKeyRequest(call.value());
                    Set<Optional<String>> keys = new HashSet<>();
                    try {
                        for (FeedRegistry.Source<?> source : sources.apply(request.topic())) {
                            if (source.keyOf() != null && agrees(source, request.samples())) {
                                keys.add(keyOf(source, request.payload()));
                            }
                        }
                    } catch (RuntimeException alsoUnreadable) { // the feed logs it
                        return Flux.empty();
                    }
                    return keys.size() == 1 ? Flux.fromIterable(keys).map(HandoverFormat::encodeKey) : Flux.empty();
                });
    }

    private static boolean agrees(FeedRegistry.Source<?> source, List<Sample> samples) {
        return samples.stream()
                .allMatch(sample -> keyOf(source, sample.payload()).equals(Optional.of(sample.key())));
    }

    private static <T> Optional<String> keyOf(FeedRegistry.Source<T> source, Bytes payload) {
        return Optional.ofNullable(
                source.keyOf(Payloads.decode(payload, source.topic().codec())));
    }
}
