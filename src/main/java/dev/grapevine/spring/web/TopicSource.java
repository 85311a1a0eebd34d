package dev.grapevine.spring.web;

import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;

/**
 * Opens the streams of a topic's clients.
 *
 * @param keys the keys that they select; null unless the topic is keyed
 */
record TopicSource<T>(
        FeedRegistry.Source<T> topic, @Nullable Set<String> keys, SourceHost host) implements BrowserStream.Source<T> {

    @Override
    public <R> Flux<StreamEvent<R>> open(@Nullable String cursor, int recent, Function<T, @Nullable R> select) {
        TopicClient.Query<T, R> query = new TopicClient.Query<>(keys, cursor, recent, select);
        return host.admission()
                .admit(registry -> Flux.create(
                        sink -> new TopicClient<>(registry.feed(topic), query, sink, host.scheduler(), host.counts())
                                .start(host.heartbeat()),
                        FluxSink.OverflowStrategy.ERROR));
    }
}
