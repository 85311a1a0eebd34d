package dev.grapevine.observe;

import dev.grapevine.header.Headers;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Carries traces from the senders of messages, requests and jobs to their handlers. {@code MicrometerTracing}
 * implements it; see {@code docs/operations/tracing.md}.
 *
 * <p>Applications call only {@link #process}. Implementations are thread-safe, and neither block nor throw.
 */
public interface GrapevineTracing {

    /** Traces nothing. */
    GrapevineTracing NONE = new GrapevineTracing() {};

    /**
     * Captures the current trace, for a send that starts later or on another thread.
     *
     * @param subscriber the Reactor context of the caller
     * @return a context with only the subscriber's span, or else the calling thread's; empty if neither has one
     */
    default ContextView capture(ContextView subscriber) {
        return Context.empty();
    }

    /**
     * Starts the span of a call that sends one message, request or job.
     *
     * @param destination the destination
     * @param subscriber the Reactor context with the parent span; without one, the parent is the calling thread's
     * @return the span, or {@link TraceSpan#NONE}
     */
    default TraceSpan startSend(Destination destination, ContextView subscriber) {
        return TraceSpan.NONE;
    }

    /**
     * Records that an element was taken from the source of {@code publishAll} or {@code sendAll}.
     *
     * @param destination the destination
     * @param headers the application's headers for the element
     * @param subscriber the parent, as for {@link #startSend}
     * @return the headers to send, as for {@link TraceSpan#inject}
     */
    default Headers create(Destination destination, Headers headers, ContextView subscriber) {
        return headers;
    }

    /**
     * Starts the span of one invocation of a handler.
     *
     * @param destination where the message, request or job was sent
     * @param headers its headers, which name the parent span
     * @param id supplies its id, which is the same for every attempt
     * @return the span, or {@link TraceSpan#NONE}
     */
    default TraceSpan startProcess(Destination destination, Headers headers, Supplier<String> id) {
        return TraceSpan.NONE;
    }

    /**
     * Starts the span of one invocation of a handler for a topic's message.
     *
     * @param message the message
     * @return the span, or {@link TraceSpan#NONE}
     */
    default TraceSpan startProcess(Message<? extends Envelope<?>> message) {
        return startProcess(
                new Destination(Destination.Kind.TOPIC, message.topic()),
                message.value().headers(),
                () -> message.publisher() + "/" + message.priority() + "/" + message.sequence());
    }

    /**
     * Continues the trace of a message that was received from a stream, as {@code Topic.handle} does for its handler.
     *
     * <pre>{@code
     * orders.envelopes().messages().concatMap(message -> tracing.process(message, () -> store(message.value().value())))
     * }</pre>
     *
     * <p>{@code messages()}, {@code deliveries()} and {@code acknowledgeable()} create no span themselves, because a
     * {@code Flux} does not signal when the processing of an element ends.
     *
     * @param message the message
     * @param work is called and subscribed to with the span as the thread's current one, and in the Reactor context
     * @return a {@code Mono} that does the work on subscription, ignores its elements and terminates with it
     */
    default Mono<Void> process(Message<? extends Envelope<?>> message, Supplier<? extends Publisher<?>> work) {
        return new TracedWork(() -> startProcess(message), work);
    }
}
