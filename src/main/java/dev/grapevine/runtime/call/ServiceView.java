package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.protocol.calls.Rendezvous;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.request.Answer;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.request.NoResponderException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.Request;
import dev.grapevine.request.RequestException;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.runtime.support.InFlightCalls;
import dev.grapevine.runtime.support.StoppedErrors;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A service with its codecs and call options. It has no state of its own. */
record ServiceView<Q, R>(
        CallContext context,
        LocalHandlers handlers,
        InFlightCalls inFlight,
        CallName callName,
        Codec<Q> requests,
        Codec<R> replies,
        CallOptions options,
        GrapevineTracing tracing)
        implements RequestService<Q, R> {

    @Override
    public String name() {
        return callName.name();
    }

    @Override
    @SuppressWarnings("unchecked") // the encoder receives what the handler emits
    public Mono<Serving> serve(
            int concurrency, Function<? super Request<Q>, ? extends Publisher<? extends R>> handler) {
        Objects.requireNonNull(handler, "handler");
        return handlers.serve(
                callName,
                concurrency,
                (execute, isCancelled) -> handler.apply(new ReceivedRequest<>(
                        context.decode(requests, execute.call().payload(), callName),
                        execute,
                        context.nanos(),
                        isCancelled)),
                reply -> context.encode(replies, (R) reply, callName),
                CallContext.spans(tracing, destination()));
    }

    private Destination destination() {
        return new Destination(Destination.Kind.SERVICE, name());
    }

    private record ReceivedRequest<Q>(
            Q value, CallEvent.Execute execute, LongSupplier nanos, BooleanSupplier cancellation)
            implements Request<Q> {
        @Override
        public boolean isCancelled() {
            return cancellation.getAsBoolean();
        }

        @Override
        public boolean isStream() {
            return execute.call().isStream();
        }

        @Override
        public Member sender() {
            return execute.sender();
        }

        @Override
        public Headers headers() {
            return Headers.fromBytes(HeaderedBytes.headersOf(execute.call().payload()));
        }

        @Override
        public Optional<Duration> timeLeft() {
            return execute.call().timeout() == 0
                    ? Optional.empty()
                    : Optional.of(Duration.ofNanos(Math.max(0, execute.deadline() - nanos.getAsLong())));
        }

        @Override
        public String toString() {
            return "Request[value=" + value + ", sender=" + sender() + "]";
        }
    }

    @Override
    public Mono<R> request(Q value) {
        if (tracing == GrapevineTracing.NONE) {
            return request(value, TraceSpan.NONE);
        }
        return Mono.deferContextual(subscriber -> {
            TraceSpan span = tracing.startSend(destination(), subscriber);
            return span.endWith(request(value, span));
        });
    }

    private Mono<R> request(Q value, TraceSpan span) {
        return Mono.create(sink -> {
            handlers.checkAcceptingRequest(sink.contextView());
            Bytes payload = encode(value, span);
            inFlight.acquire(HeaderedBytes.size(payload));
            new SingleCall<>(this, command(timeout(), 0, payload), sink, true).start();
        });
    }

    @Override
    public Flux<R> stream(Q value) {
        return traced(span -> stream(value, span));
    }

    private <T> Flux<T> traced(Function<TraceSpan, Flux<T>> call) {
        if (tracing == GrapevineTracing.NONE) {
            return call.apply(TraceSpan.NONE);
        }
        return Flux.deferContextual(subscriber -> {
            TraceSpan span = tracing.startSend(destination(), subscriber);
            return span.endWith(call.apply(span));
        });
    }

    private Flux<R> stream(Q value, TraceSpan span) {
        return Flux.create(sink -> {
            handlers.checkAccepting(sink.contextView());
            Bytes payload = encode(value, span);
            new StreamCall<>(this, options.timeout() == null ? 0 : timeout(), payload, sink).start();
        });
    }

    @Override
    public Flux<Answer<R>> requestAll(Q value) {
        return traced(span -> requestAll(value, span));
    }

    private Flux<Answer<R>> requestAll(Q value, TraceSpan span) {
        return Flux.deferContextual(subscriber -> {
            handlers.checkAccepting(subscriber);
            Bytes payload = encode(value, span);
            return Flux.using(
                    () -> inFlight.acquire(HeaderedBytes.size(payload)), size -> gather(payload), inFlight::release);
        });
    }

    private Bytes encode(Q value, TraceSpan span) {
        return HeaderedBytes.of(
                context.encode(requests, value, callName),
                span.inject(options.headers()).toBytes());
    }

    private Flux<Answer<R>> gather(Bytes payload) {
        long id = context.gateway().nextId();
        long start = context.now();
        return context.gateway()
                .ask(id, new CallCommand.Locate(id, callName, timeout()))
                .flatMapMany(event -> {
                    if (!(event instanceof CallEvent.Located located)) {
                        return Flux.error(StoppedErrors.create());
                    }
                    // A longer wait than that was for the node to start.
                    long timeLeft = timeout() - Math.min(context.now() - start, timeout() / 2);
                    return Flux.fromIterable(located.responders())
                            .flatMap(
                                    member -> answerOf(member, timeLeft, payload),
                                    Math.max(1, located.responders().size()));
                })
                .doFinally(signal -> context.gateway().send(new CallCommand.Cancel(id)));
    }

    private Mono<Answer<R>> answerOf(Member member, long timeout, Bytes payload) {
        return Mono.<R>create(sink -> {
                    long id = context.gateway().nextId();
                    var request = new CallCommand.Request(id, callName, timeout, 0, null, member.id(), payload);
                    new SingleCall<>(this, request, sink, false).start();
                })
                .map(reply -> new Answer<>(member, reply, null))
                .defaultIfEmpty(new Answer<>(member, null, null))
                .onErrorResume(RequestException.class, error -> Mono.just(new Answer<>(member, null, error)))
                .filter(answer -> !(answer.error() instanceof NoResponderException)
                        || context.gateway().isClosed() // a stopped node lists no responders
                        || responders().stream().anyMatch(other -> other.id().equals(member.id())));
    }

    CallCommand.Request command(long timeout, int demand, Bytes payload) {
        return new CallCommand.Request(
                context.gateway().nextId(), callName, timeout, demand, options.key(), options.member(), payload);
    }

    long timeout() {
        return CallContext.toNanos(Objects.requireNonNullElse(options.timeout(), CallOptions.DEFAULT_TIMEOUT));
    }

    /**
     * Decodes a reply.
     *
     * @throws RemoteFailureException if the codec fails
     */
    R decode(Bytes payload, Member responder) {
        try {
            return context.decode(replies, payload, callName);
        } catch (IllegalArgumentException error) {
            throw CallErrors.undecodableReply(callName, responder, error);
        }
    }

    RuntimeException errorOf(CallEvent.Failed failed, @Nullable MemberId addressee) {
        return CallErrors.of(failed, callName, timeout(), addressee);
    }

    void report(CallOutcome outcome, long startedAt) {
        context.observer().requestEnded(name(), outcome, context.now() - startedAt);
    }

    @Override
    public RequestService<Q, R> with(CallOptions overrides) {
        return new ServiceView<>(
                context, handlers, inFlight, callName, requests, replies, overrides.orElse(options), tracing);
    }

    @Override
    public List<Member> responders() {
        return context.respondersOf(callName);
    }

    @Override
    public Optional<Member> owner(String key) {
        return Optional.ofNullable(Rendezvous.owner(key, responders()));
    }

    @Override
    public String toString() {
        return "Service[" + name() + "]";
    }
}
