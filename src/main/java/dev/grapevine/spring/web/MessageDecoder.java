package dev.grapevine.spring.web;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.web.ReplayBuffer.Content;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Finds the value and the key of each message of a {@link TopicFeed}. */
final class MessageDecoder<T> {

    /** The messages that may wait for a key, or behind one that does. Later ones stay in the node's backlog. */
    static final int MAX_WAITING = 256;

    /** Keeps a flood of messages that nobody can decode from stalling the feed. All clients have just been reset anyway. */
    private static final long PAUSE_MILLIS = 5_000;

    private final FeedRegistry.Source<T> source;
    private final Codec<T> codec;
    private final TopicFeed.Host host;
    private final KeySamples samples = new KeySamples();
    private volatile long pausedUntil;

    MessageDecoder(FeedRegistry.Source<T> source, TopicFeed.Host host) {
        this.source = source;
        this.codec = source.topic().codec();
        this.host = host;
    }

    /** Never fails. It keeps the payload of an unreadable message, since the next version of the application may understand it. */
    Mono<Content<T>> decode(Origin publisher, @Nullable Bytes payload) {
        if (payload == null) {
            return Mono.just(Content.gap(null));
        }
        try {
            T value = valueOf(payload);
            String key = source.keyOf(value);
            if (key != null) {
                samples.add(new KeyLookup.Sample(payload, key));
            }
            return Mono.just(new Content<>(value, payload, key, true));
        } catch (Throwable error) { // also a LinkageError, or a checked exception of Kotlin
            host.counts().unreadable(source.topic().name(), error);
            return source.keyOf() == null || host.clock().getAsLong() < pausedUntil
                    ? Mono.just(Content.gap(payload))
                    : lookUp(publisher, payload);
        }
    }

    T valueOf(Bytes payload) {
        return Payloads.decode(payload, codec);
    }

    private Mono<Content<T>> lookUp(Origin publisher, Bytes payload) {
        return host.keys()
                .find(new KeyLookup.Request(source.topic().name(), payload, samples.all()), publisher)
                .map(key -> new Content<T>(null, payload, key.orElse(null), true))
                .switchIfEmpty(Mono.fromSupplier(() -> {
                    pausedUntil = host.clock().getAsLong() + PAUSE_MILLIS;
                    return Content.gap(payload);
                }));
    }
}
