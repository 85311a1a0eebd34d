package dev.grapevine.topic;

import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A topic carries messages from any member to the subscribers on every live member, the publisher's own included.
 *
 * <p>Messages of one publisher and {@link Priority} come in order, each at most once. Lost messages are repaired while their
 * publisher retains them. A {@link Gap} announces those that cannot be repaired.
 *
 * <p>Most subscribers want {@link #handle}, which also tries failed messages again. {@link #messages()} gives the plain stream
 * and hides gaps. The manual has more: {@code docs/topics.md}.
 *
 * @param <T> type of the values
 */
public interface Topic<T> {

    /** A moderate size for an explicit buffer, in messages. Subscribers that choose none use the node's shared backlog. */
    int DEFAULT_BUFFER = 1024;

    /**
     * Returns the topic's name.
     *
     * @return the name
     */
    String name();

    /**
     * Publishes one value.
     *
     * <p>The result completes when the node has taken the message over, not when it has arrived. Where there is room, that is
     * at once. A call that has to wait for room completes on another thread; {@code docs/topics.md#publish} lists the cases.
     *
     * <p>A subscriber {@linkplain SubscriberOptions#withBackpressure with backpressure} delays completion until it has capacity.
     *
     * <p>Values go in the order of the calls. A value of at most 48 KiB may pass longer ones that wait for room.
     *
     * @param value the value
     * @return publishes on subscription. Fails with {@link IllegalArgumentException} if the encoded value is above the payload
     *     limit, with the codec's error if it cannot be encoded, and with {@link IllegalStateException} if the node has stopped,
     *     publishes to as many topics as it may ({@code DisseminationSettings.maxStreams()}), or has 65,536 publish calls or
     *     64 MiB of them under way
     */
    default Mono<Void> publish(T value) {
        return publish(value, Priority.NORMAL);
    }

    /**
     * Publishes one value with a priority.
     *
     * @param value the value
     * @param priority {@link Priority#CRITICAL} lets the message pass normal ones that wait
     * @return as {@link #publish(Object)}
     */
    Mono<Void> publish(T value, Priority priority);

    /**
     * Publishes all values of a source, in its order, and asks it for more only as there is room.
     *
     * <p>So a fast source is slowed to what the cluster takes. Up to about 1 MiB and 8,192 values are taken ahead.
     *
     * @param values the source
     * @return subscribes to the source on subscription, on a delivery thread. Completes when the last value was handed to the
     *     links. Fails as {@link #publish(Object)} does, or with the error of the source; what was published before stays
     *     published. Cancelling cancels the source
     */
    default Mono<Void> publishAll(Publisher<? extends T> values) {
        return publishAll(values, Priority.NORMAL);
    }

    /**
     * Publishes all values of a source with a priority.
     *
     * @param values the source
     * @param priority of all of them; critical values are slowed by other critical ones only
     * @return as {@link #publishAll(Publisher)}
     */
    Mono<Void> publishAll(Publisher<? extends T> values, Priority priority);

    /**
     * Calls a handler for one message after the other, and calls it again with a message that it failed to handle.
     *
     * <p>A message is tried up to 10 times within about half a minute. Then it is given up and the next one follows. Other
     * messages wait in the subscriber's buffer meanwhile. {@link #with} changes these numbers.
     *
     * <p>A failure of the handler does not end the subscription, so no operator for errors is needed behind it.
     *
     * @param handler has handled a message when the returned publisher completes; its elements are ignored. It has failed if
     *     it throws, returns null, fails, or takes longer than 30 s, which cancels it. A handler that fails after it has done
     *     its work gets the message a second time
     * @return handles messages on subscription, while there is demand. Emits each message that was given up, with its error, and
     *     each {@linkplain Gap gap}. Both are logged too, so {@code subscribe()} is enough. Cancelling cancels the handler.
     *     Completes when the node has stopped and the handler is done
     */
    default Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        return Handling.of(acknowledgeable(), handler);
    }

    /**
     * Returns this topic with other options for its subscribers.
     *
     * <p>{@link #from}, {@link #deliverOn} and the arguments of {@link #messages(int, Overflow)} are short forms of this method.
     * Options do not change how messages are published.
     *
     * @param options replace all that was chosen before
     * @return the same topic
     * @throws IllegalArgumentException for {@link Start#RETAINED} of a causal topic
     * @throws UnsupportedOperationException if the topic is not Grapevine's own and has no such method
     */
    default Topic<T> with(SubscriberOptions options) {
        throw new UnsupportedOperationException(getClass().getName() + " takes no options for subscribers");
    }

    /**
     * Returns this topic with another start for its subscriptions: {@code topic.from(Start.RETAINED).messages()}.
     *
     * <p>From {@link Start#RETAINED} a subscriber first gets what each publisher still retains. A subscriber that takes longer
     * than the publishers publish does not catch up, and gets gaps. See {@code docs/topics.md#begin-with-what-is-retained}.
     *
     * @param start where subscriptions begin
     * @return the same topic. Its subscriptions fail with {@link IllegalStateException} if this node has 1,024 already that
     *     began with retained messages
     * @throws IllegalArgumentException for {@link Start#RETAINED} of a causal topic
     */
    Topic<T> from(Start start);

    /**
     * Returns this topic with a scheduler on which its subscribers are called: {@code topic.deliverOn(Schedulers.parallel())}.
     *
     * <p>This saves the second hop of a {@code publishOn}. A subscriber is called by one thread at a time.
     *
     * <p>{@link reactor.core.scheduler.Schedulers#immediate()} calls subscribers on the node's own thread. That is fastest, but
     * a subscriber that takes longer than microseconds holds up the whole node. See {@code docs/topics.md#threads}.
     *
     * @param scheduler calls the subscribers. The node neither disposes it nor waits for it when it stops. A scheduler that
     *     rejects a task ends the subscription with {@link IllegalStateException}; one that drops a task tells nobody
     * @return the same topic
     * @throws NullPointerException if there is no scheduler
     */
    Topic<T> deliverOn(Scheduler scheduler);

    /**
     * Streams the messages that arrive from now on and skips those that are missing: it hides {@linkplain Gap gaps}.
     *
     * <p>Use {@link #deliveries()} or {@link #handle} to learn of missing messages. Hidden gaps are counted and logged as warnings.
     *
     * @return as {@link #messages(int, Overflow)}, but messages wait in the node's shared backlog unless
     *     {@linkplain #with options} say otherwise
     */
    default Flux<Message<T>> messages() {
        return messages(DEFAULT_BUFFER, Overflow.DROP_OLDEST);
    }

    /**
     * Streams messages as {@link #messages()} does, gaps hidden, with a buffer of the subscriber's choice.
     *
     * @param buffer how many messages may wait for this subscriber, 1 to 1,048,576, and as many critical ones besides.
     *     Messages longer than 48 KiB take at most 128 MiB of it
     * @param overflow what happens when the buffer is full
     * @return a hot stream with a buffer for each subscriber. It calls subscribers on a delivery thread, where they may block,
     *     unless {@link #deliverOn} names another. It completes when the node stops
     */
    Flux<Message<T>> messages(int buffer, Overflow overflow);

    /**
     * Streams the messages that arrive from now on, and a {@link Gap} in the place of those that are missing.
     *
     * @return as {@link #messages()}
     */
    default Flux<Delivery<T>> deliveries() {
        return deliveries(DEFAULT_BUFFER, Overflow.DROP_OLDEST);
    }

    /**
     * Streams messages and gaps as {@link #deliveries()} does, with a buffer of the subscriber's choice.
     *
     * @param buffer as for {@link #messages(int, Overflow)}
     * @param overflow what happens when the buffer is full
     * @return as {@link #messages(int, Overflow)}
     */
    Flux<Delivery<T>> deliveries(int buffer, Overflow overflow);

    /**
     * Streams messages and gaps as {@link #deliveries()} does, and tells a hook of messages that the codec cannot read.
     *
     * @param buffer as for {@link #messages(int, Overflow)}
     * @param overflow what happens when the buffer is full
     * @param handler is told of each unreadable message, which is logged otherwise
     * @return as {@link #messages(int, Overflow)}
     */
    Flux<Delivery<T>> deliveries(int buffer, Overflow overflow, UndecodableHandler handler);

    /**
     * Streams messages that the subscriber answers itself, by default one at a time.
     *
     * @return as {@link #acknowledgeable(AcknowledgeOptions)}, with the {@linkplain #with options} of this topic
     */
    default Flux<Acknowledgeable<T>> acknowledgeable() {
        return acknowledgeable(SubscriberOptions.DEFAULT.acknowledge());
    }

    /**
     * Streams messages that the subscriber answers itself, and gives it those again that it rejects or does not answer in time.
     *
     * <p>A message that comes again comes behind others that were given meanwhile. The last failure gives a {@link Gap} with
     * {@link Gap.Reason#GIVEN_UP}. Nothing is written to disk, and the publisher hears nothing of the answers.
     *
     * @param options how many messages may be unanswered, and when a message is given again
     * @return as {@link #messages(int, Overflow)}. When the node stops, unanswered messages do not come again, and rejected ones
     *     are given up
     */
    Flux<Acknowledgeable<T>> acknowledgeable(AcknowledgeOptions options);
}
