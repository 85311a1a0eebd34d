package dev.grapevine.spring.web;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Asks other instances for the key of a message that this one cannot decode, as happens during a deploy. */
final class KeyLookup {

    /** Another format needs another name. */
    static final String SERVICE = "grapevine.streams.keys";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_PEERS = 3;

    /**
     * Asks for the key of a payload.
     *
     * @param samples empty if the caller has not seen a message with a key
     */
    record Request(String topic, Bytes payload, List<Sample> samples) {}

    /** A message and its key at the caller. It identifies the key function, since a topic may have several and a deploy may change them. */
    record Sample(Bytes payload, String key) {}

    private final Grapevine grapevine;
    private final Scheduler scheduler;

    KeyLookup(Grapevine grapevine, Scheduler scheduler) {
        this.grapevine = grapevine;
        this.scheduler = scheduler;
    }

    private RequestService<byte[], byte[]> service() {
        return grapevine.service(SERVICE, Codecs.byteArray(), Codecs.byteArray());
    }

    /** Answers other instances from the declared sources of a topic. The reply is empty unless the key is certain. */
    Mono<Serving> serve(Function<String, List<FeedRegistry.Source<?>>> sources) {
        return service().serve(call -> {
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

    /**
     * Emits the key, which is empty for a message without one. Completes empty if no peer can tell in time, unless this
     * instance has left: its feeds are about to close, and their clients resume elsewhere from before the message.
     */
    Mono<Optional<String>> find(Request request, Origin publisher) {
        return Mono.defer(() -> {
                    RequestService<byte[], byte[]> service = service();
                    byte[] encoded = HandoverFormat.encode(request);
                    return Flux.fromIterable(peers(service, publisher))
                            .concatMap(
                                    peer -> service.with(CallOptions.defaults().withMember(peer))
                                            .request(encoded)
                                            // A stopping node refuses requests shortly before it leaves.
                                            .onErrorResume(IllegalStateException.class, stopping -> Mono.never())
                                            .onErrorComplete(),
                                    0)
                            .next();
                })
                .map(HandoverFormat::decodeKey)
                .timeout(TIMEOUT, scheduler)
                .onErrorComplete()
                .switchIfEmpty(Mono.defer(() -> hasLeft() ? Mono.never() : Mono.empty()));
    }

    private boolean hasLeft() {
        JoinState state = grapevine.currentState();
        return state == JoinState.LEFT || state == JoinState.STOPPED;
    }

    /** The publisher first, and then the youngest, which most likely have its version. */
    private List<Member> peers(RequestService<?, ?> service, Origin publisher) {
        return service.responders().stream()
                .filter(peer -> !peer.origin().equals(grapevine.self().origin()))
                .sorted(Comparator.comparing((Member peer) -> !peer.origin().equals(publisher))
                        .thenComparingLong(peer -> -peer.origin().epoch()))
                .limit(MAX_PEERS)
                .toList();
    }
}
