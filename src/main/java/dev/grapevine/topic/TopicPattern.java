package dev.grapevine.topic;

import dev.grapevine.header.Headers;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/**
 * The topics whose names match a pattern, including those that are first used later.
 *
 * <pre>{@code
 * grapevine.matching("orders.*", codec).handle(message -> audit(message.topic(), message.value())).subscribe();
 * }</pre>
 *
 * <p>Each matching topic keeps the guarantees of {@link Topic}, and each {@link Message} and {@link Gap} names its
 * topic. A gap that may concern any of the topics is open-ended and names the pattern. See {@code docs/guide/patterns-and-headers.md}.
 *
 * <p>No pattern matches {@code spring.events}, {@code springCloudBus} or a name that starts with
 * {@code grapevine.cache.}. In topic names, the wildcard characters are ordinary text, and a wildcard also matches an
 * empty token.
 *
 * <p>{@link Start#RETAINED} replays all matching topics except causal ones. Live messages wait about one round trip per
 * 128 topics. Such subscriptions take turns, so thousands of them need seconds to catch up.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <T> the value type of all matching topics
 */
public interface TopicPattern<T> {

    /** {@return the pattern} */
    String pattern();

    /**
     * Returns a view with the given subscriber options. A buffer or backpressure applies to all matching topics together.
     *
     * @param options the options, which replace all previously chosen ones
     * @return a view of the same pattern
     */
    TopicPattern<T> with(SubscriberOptions options);

    /** {@return a view that delivers each value with its headers, like {@link Topic#envelopes()}} */
    TopicPattern<Envelope<T>> envelopes();

    /**
     * Invokes a handler for each message in turn, and retries messages for which it fails.
     *
     * @param handler the handler
     * @return a {@code Flux} as for {@link Topic#handle}
     */
    Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler);

    /**
     * Invokes a handler like {@link #handle}, and passes it the headers of each message too.
     *
     * @param handler the handler
     * @return a {@code Flux} as for {@link Topic#handleWithHeaders}
     */
    default Flux<Unhandled<Envelope<T>>> handleWithHeaders(
            BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler) {
        return envelopes().handle(new EnvelopeHandler<T>(handler));
    }

    /** {@return the messages that arrive after subscribing, as for {@link Topic#messages()}} */
    Flux<Message<T>> messages();

    /** {@return the messages and gaps that arrive after subscribing, as for {@link Topic#deliveries()}} */
    Flux<Delivery<T>> deliveries();

    /** {@return the messages for manual acknowledgement, as for {@link Topic#acknowledgeable()}} */
    Flux<Acknowledgeable<T>> acknowledgeable();
}
