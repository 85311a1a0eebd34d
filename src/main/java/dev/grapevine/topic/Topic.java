package dev.grapevine.topic;

import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A publish-subscribe channel that delivers messages from any member to the subscribers on every live member, including
 * the publishing one.
 *
 * <p>Messages with the same publisher and {@link Priority} are delivered in order and at most once. Lost messages are
 * retransmitted as long as their publisher retains them; those that cannot be recovered are reported as a {@link Gap}.
 *
 * <p>Most subscribers should use {@link #handle}, which retries failed messages. {@link #messages()} is the plain
 * stream, without gaps. See {@code docs/guide/topics.md}.
 *
 * <p>A member receives everything that is published after its {@code JOINED} event, even before its link is open. A
 * member that starts while it is partitioned receives what was published since it began to join, or a gap. This gap may
 * also count earlier messages. Over a relay, clock skew can shift that boundary by up to 30 s. A member that links
 * within 5 s of its start skips the earlier messages of a topic that fills {@code retainedBytes} within seconds. So does
 * one whose first handshake is delayed, for any topic: delivery is promised only from {@code ready()}.
 *
 * <p>A member without subscribers mutes a busy topic, provided that the publisher's {@code retainedBytes} is at least
 * 1 MiB. A new subscription then takes up to three extra round trips to fetch its first messages. If these were evicted
 * during a pause or a partition, the gap also counts the messages that were muted before the subscription.
 *
 * <p>A publisher keeps 1,024 topics active. Further topics become idle after 5 s without use, unless they are causal.
 * An idle topic causes no traffic, and keeps its retained messages. Beyond 32,768 idle topics, the oldest are evicted
 * with their messages. An evicted topic continues with higher sequence numbers.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <T> the value type
 */
public interface Topic<T> {

    /**
     * A moderate size for an explicit buffer, in messages. Subscribers that choose none use the node's shared backlog.
     */
    int DEFAULT_BUFFER = 1024;

    /**
     * Returns the topic name.
     *
     * @return the name
     */
    String name();

    /**
     * Publishes a value.
     *
     * <p>The returned {@code Mono} completes when the local node has accepted the message; it does not confirm
     * delivery. If the send buffers have capacity, it completes immediately. Under backpressure, it completes later and
     * on another thread. A subscriber {@linkplain SubscriberOptions#withBackpressure with backpressure} also delays
     * completion until it has capacity.
     *
     * <p>The {@code Mono} emits no value, so continue with {@code then}: a {@code map} or {@code flatMap} never runs.
     *
     * <p>One thread's values of a priority are published in call order, whatever their size.
     *
     * <p>A topic's first message, a message above 48 KiB, and a call on the event loop also complete on another thread.
     * An accepted message is passed to the links before a later {@code stop()} runs.
     *
     * <p>While a node joins, its publishers pause at half of {@code retainedBytes}, until the other members have
     * fetched the early messages. This protection ends 10 s after the join. If the node does not join, it ends 10 s
     * after the first message.
     *
     * @param value the value
     * @return a {@code Mono} that publishes on subscription. It fails with {@link IllegalArgumentException} if the
     *     encoded value exceeds the payload limit, and with the codec's error if encoding fails. It fails with
     *     {@link IllegalStateException} if the node has stopped, already publishes to the maximum number of topics
     *     ({@code DisseminationSettings.maxStreams()}), or has 65,536 publish calls or 64 MiB in flight
     */
    default Mono<Void> publish(T value) {
        return publish(value, Priority.NORMAL);
    }

    /**
     * Publishes a value with the given priority.
     *
     * @param value the value
     * @param priority the priority; a {@link Priority#CRITICAL} message overtakes queued normal messages
     * @return a {@code Mono}, as for {@link #publish(Object)}
     */
    Mono<Void> publish(T value, Priority priority);

    /**
     * Publishes a value with headers. For other priorities and for {@code publishAll}, use {@link #envelopes()}.
     *
     * @param value the value
     * @param headers the headers, which subscribers read through {@link #handleWithHeaders} or {@link #envelopes()}
     * @return a {@code Mono}, as for {@link #publish(Object)}
     */
    default Mono<Void> publish(T value, Headers headers) {
        return Mono.defer(() -> envelopes().publish(new Envelope<>(value, headers)));
    }

    /**
     * Returns a view of this topic that publishes and delivers each value together with its headers. A handler
     * needs only {@link #handleWithHeaders}.
     *
     * <p>Subscribers that do not use this view receive the same values without their headers.
     *
     * @return a view of the same topic, with the same subscriber options
     */
    Topic<Envelope<T>> envelopes();

    /**
     * Returns a view of this topic with another codec, such as {@code Codecs.bytes()} to forward payloads unchanged.
     *
     * @param codec the codec, which must understand the topic's payloads
     * @param <U> its value type
     * @return a view of the same topic, with the same subscriber options
     */
    <U> Topic<U> withCodec(Codec<U> codec);

    /**
     * Publishes all values of a source in order, with backpressure.
     *
     * <p>Values are requested only as capacity becomes available, so a fast source is slowed to the rate that the
     * cluster sustains. The prefetch is limited to about 1 MiB and 8,192 values. The values follow those of earlier
     * {@code publish} calls, but a call that is made before this one completes may overtake them.
     *
     * <p>Even subscribers without backpressure pause this method when their topic fills a third of their backlog
     * budget. The pause ends after a second, or after up to 5 s if they consume quickly. A stalled member delays a
     * burst once: by about 100 ms if it has muted the topic, and otherwise by 1 to 6 s.
     *
     * @param values the source
     * @return a {@code Mono} that, on subscription, subscribes to the source on a delivery thread. It completes when
     *     the last value has been passed to the links. It fails like {@link #publish(Object)}, or with the source's
     *     error; values that were already published are unaffected. Cancelling it cancels the source
     */
    default Mono<Void> publishAll(Publisher<? extends T> values) {
        return publishAll(values, Priority.NORMAL);
    }

    /**
     * Publishes all values of a source with the given priority.
     *
     * @param values the source
     * @param priority the priority of all values; critical values are slowed only by other critical values
     * @return a {@code Mono}, as for {@link #publishAll(Publisher)}
     */
    Mono<Void> publishAll(Publisher<? extends T> values, Priority priority);

    /**
     * Invokes a handler for each message in turn, and retries messages for which it fails.
     *
     * <p>A message is attempted up to 10 times within about 30 s, and then given up in favour of the next one. Later
     * messages wait in the subscriber's buffer meanwhile. Use {@link #with} to change these limits. A
     * {@link dev.grapevine.queue.NonRetryableException} gives the message up immediately.
     *
     * <p>A handler failure does not terminate the subscription, so no error-handling operator is needed downstream.
     *
     * <p>After the drain of a stopping node, each pending message gets one attempt.
     *
     * @param handler the handler. It succeeds when the publisher that it returns completes; elements are ignored. It
     *     fails if it throws, returns null, signals an error, or takes longer than 30 s, in which case it is cancelled.
     *     A handler that fails after doing its work receives the message again
     * @return a {@code Flux} that handles messages while it is subscribed and has demand. It emits each message that
     *     was given up, with its error, and each {@linkplain Gap gap}. Both are also logged, so a plain
     *     {@code subscribe()} is sufficient. Cancelling it cancels the handler. It completes when the node has stopped
     *     and the handler has finished
     */
    default Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        return HandlerInvoker.of(acknowledgeable(), handler);
    }

    /**
     * Invokes a handler like {@link #handle}, and passes it the headers of each message too:
     * {@code topic.handleWithHeaders((message, headers) -> store(message.value(), headers))}.
     *
     * @param handler the handler, as for {@link #handle}. The headers are empty if the message has none
     * @return a {@code Flux} as for {@link #handle}, in which a message that was given up keeps its headers
     */
    default Flux<Unhandled<Envelope<T>>> handleWithHeaders(
            BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler) {
        return envelopes().handle(new EnvelopeHandler<T>(handler));
    }

    /**
     * Returns a view of this topic with the given subscriber options.
     *
     * <p>{@link #from} and {@link #deliverOn} are shortcuts for this method. The options do not affect publishing.
     *
     * @param options the options, which replace all previously chosen ones
     * @return a view of the same topic
     * @throws IllegalArgumentException if {@link Start#RETAINED} is requested for a causal topic
     */
    Topic<T> with(SubscriberOptions options);

    /**
     * Returns a view of this topic with the given start position: {@code topic.from(Start.RETAINED).messages()}.
     *
     * <p>With {@link Start#RETAINED}, a subscriber first receives the messages that the publishers still retain, in the
     * order of publication. A subscriber that is slower than the publishers never catches up, and receives gaps. See
     * {@code docs/guide/topics.md#replay-retained-messages}.
     *
     * <p>A replay delivers critical messages first. It merges the publishers by publication time, and their clocks need
     * not agree. The order is accurate to 4 ms, or to the asymmetry of a round trip, plus clock drift.
     *
     * <p>Live messages wait up to 4 s for each member's history. A member that does not answer is reported as an
     * open-ended gap, and its history follows if it answers later. Messages that are evicted during the replay become a
     * gap. To catch up, one fetch (1 MiB, or half of an explicit buffer) must exceed what is published in a round trip.
     *
     * @param start the start position of subscriptions
     * @return a view of the same topic. Its subscriptions fail with {@link IllegalStateException} if this node already
     *     has 65,536 subscriptions that started from retained messages
     * @throws IllegalArgumentException if {@link Start#RETAINED} is requested for a causal topic
     */
    Topic<T> from(Start start);

    /**
     * Returns a view of this topic that calls its subscribers on the given scheduler:
     * {@code topic.deliverOn(Schedulers.parallel())}.
     *
     * <p>This avoids the extra thread hop of {@code publishOn}. Calls to a subscriber are serialized.
     *
     * <p>{@link reactor.core.scheduler.Schedulers#immediate()} calls subscribers on the node's event loop. This is the
     * fastest option, but a subscriber that takes more than a few microseconds stalls the whole node. If it takes
     * seconds, the node is declared dead. Reactor's blocking calls fail on the event loop.
     *
     * @param scheduler the scheduler. The node neither disposes it nor waits for it on shutdown. If it rejects a task,
     *     the subscription fails with {@link IllegalStateException}; if it drops a task, no error is signalled
     * @return a view of the same topic
     * @throws NullPointerException if the scheduler is null
     */
    Topic<T> deliverOn(Scheduler scheduler);

    /**
     * Streams the messages that arrive after subscribing, and skips {@linkplain Gap gaps}.
     *
     * <p>Skipped gaps are counted and logged as warnings. Use {@link #deliveries()} or {@link #handle} to receive them.
     *
     * @return a hot stream whose messages wait in the node's shared backlog, unless the {@linkplain #with options}
     *     specify a buffer. It calls subscribers on a delivery thread, where blocking is allowed, unless
     *     {@link #deliverOn} selects a scheduler. It completes when the node stops
     */
    Flux<Message<T>> messages();

    /**
     * Streams the messages that arrive after subscribing, with a {@link Gap} in place of missing messages.
     *
     * @return a stream as for {@link #messages()}
     */
    Flux<Delivery<T>> deliveries();

    /**
     * Streams messages for manual acknowledgement, and redelivers those that are rejected or not acknowledged in time.
     * The {@linkplain #with options} set the limits; by default, one message is unacknowledged at a time.
     *
     * <p>A redelivered message follows any messages that were delivered in the meantime. When the last attempt fails,
     * the stream emits a {@link Gap} with reason {@link Gap.Reason#GIVEN_UP}. Acknowledgements are local: nothing is
     * written to disk, and the publisher is not notified.
     *
     * @return a stream as for {@link #messages()}. When the node stops, unacknowledged messages are not redelivered and
     *     rejected messages are given up
     */
    Flux<Acknowledgeable<T>> acknowledgeable();

    /**
     * Streams like {@code from(Start.RETAINED).deliveries()}, and reports where the replay of each publisher begins and
     * ends. A subscriber can thus tell retained messages from new ones, and learns of those that were evicted.
     *
     * @param onStart called like the subscriber, before it receives the messages concerned. It is not called for a
     *     publisher whose messages are all new
     * @return a stream as for {@link #deliveries()}
     * @throws IllegalArgumentException if this is a causal topic
     */
    Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart);

    /**
     * Streams like {@link #replay(Consumer)}, and reports the end of the history.
     *
     * @param onStart as for {@link #replay(Consumer)}
     * @param onCaughtUp called once, like the subscriber, when the history of every publisher that was a member at the
     *     time of subscription has been delivered or reported as a gap. A member that does not answer delays it by a
     *     few seconds at most, and is reported as a gap. Messages that are published after the call are live
     * @return a stream as for {@link #deliveries()}
     * @throws IllegalArgumentException if this is a causal topic
     */
    Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart, Runnable onCaughtUp);

    /**
     * Returns the codec of the values.
     *
     * @return the codec with which this topic was opened, or one that wraps it for {@link #envelopes()}
     */
    Codec<T> codec();
}
