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
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.jobs.JobTag;
import dev.grapevine.protocol.step.CallCommand;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.JobPolicy;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.DeadLetterException;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.Serving;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** A work queue with its codec and options. */
final class QueueView<T> implements WorkQueue<T> {

    final CallContext context;
    final LocalHandlers handlers;
    final QueueState<T> state;
    final QueueOptions<T> options;

    private final StoredQueue<T> stored;
    private final Codec<T> codec;
    private final JobPolicy policy;
    private final GrapevineTracing tracing;
    private final Destination destination;

    QueueView(
            CallContext context,
            LocalHandlers handlers,
            QueueState<T> state,
            StoredQueue<T> stored,
            Codec<T> codec,
            QueueOptions<T> options,
            GrapevineTracing tracing) {
        this.context = context;
        this.handlers = handlers;
        this.state = state;
        this.stored = stored;
        this.codec = codec;
        this.options = options;
        this.tracing = tracing;
        this.destination = new Destination(Destination.Kind.QUEUE, state.name.name());
        this.policy = policy(options, false);
    }

    /** The options have different defaults for {@code enqueue} and {@code send}. */
    static JobPolicy policy(QueueOptions<?> options, boolean isStored) {
        return new JobPolicy(
                isStored ? options.enqueueMaxAttempts() : options.maxAttempts(),
                CallContext.toNanos(options.minBackoff()),
                CallContext.toNanos(isStored ? options.enqueueMaxBackoff() : options.maxBackoff()),
                CallContext.toNanos(options.timeout()),
                isStored);
    }

    @Override
    public String name() {
        return state.name.name();
    }

    @Override
    public Mono<Serving> work(int concurrency, Function<? super Job<T>, ? extends Publisher<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        return handlers.serve(
                state.name,
                concurrency,
                (execute, isCancelled) -> handler.apply(jobOf(execute, isCancelled)),
                null,
                CallContext.spans(tracing, destination));
    }

    private Job<T> jobOf(CallEvent.Execute execute, BooleanSupplier isCancelled) {
        CallMessage.Call call = execute.call();
        T value;
        try {
            value = context.decode(codec, call.payload(), state.name);
        } catch (IllegalArgumentException error) {
            throw new Invocation.UndecodableJobException(error);
        }
        Headers headers = Headers.fromBytes(HeaderedBytes.headersOf(call.payload()));
        JobTag tag = JobTag.of(headers);
        return new ReceivedJob<>(
                value,
                tag == null ? headers : headers.without(JobTag.HEADER),
                tag,
                execute.sender(),
                call.id(),
                call.attempt(),
                isCancelled);
    }

    private record ReceivedJob<T>(
            T value,
            Headers headers,
            @Nullable JobTag tag,
            Member sender,
            long sequence,
            int attempt,
            BooleanSupplier cancellation)
            implements Job<T> {
        @Override
        public String id() {
            if (tag != null) {
                return tag.id();
            }
            MemberId id = sender.id();
            return String.format(
                    Locale.ROOT,
                    "%016x%016x-%x-%x",
                    id.high(),
                    id.low(),
                    sender.origin().epoch(),
                    sequence);
        }

        @Override
        public boolean isCancelled() {
            return cancellation.getAsBoolean();
        }

        @Override
        public String toString() {
            return "Job[value=" + value + ", sender=" + sender + ", attempt=" + attempt + "]";
        }
    }

    @Override
    public Mono<PreparedJob> prepare(T job, JobOptions jobOptions) {
        return stored.prepare(job, jobOptions);
    }

    @Override
    public Flux<String> enqueueAll(Publisher<? extends T> jobs, Function<? super T, JobOptions> jobOptions) {
        return stored.enqueueAll(jobs, jobOptions);
    }

    @Override
    public Mono<Boolean> cancel(String id) {
        return stored.admin.cancel(id);
    }

    @Override
    public Flux<DeadJob<T>> deadJobs() {
        return stored.deadJobs();
    }

    @Override
    public Flux<DeadJob<T>> newDeadJobs() {
        return state.deadJobs.flux(options.capacityBytes()).map(stored::deadJob);
    }

    @Override
    public Mono<Boolean> retry(String id) {
        return stored.admin.retry(id);
    }

    @Override
    public Mono<Boolean> drop(String id) {
        return stored.admin.drop(id);
    }

    @Override
    public QueueStats stats() {
        return stored.stats();
    }

    @Override
    public Mono<Void> send(T job) {
        return send(job, Headers.EMPTY);
    }

    @Override
    public Mono<Void> send(T job, Headers headers) {
        Objects.requireNonNull(headers, "headers");
        if (tracing == GrapevineTracing.NONE) {
            return submit(job, headers, false);
        }
        return Mono.deferContextual(subscriber -> {
            TraceSpan span = tracing.startSend(destination, subscriber);
            return span.endWith(submit(job, span.inject(headers), span != TraceSpan.NONE));
        });
    }

    private Mono<Void> submit(T job, Headers headers, boolean hasSpan) {
        return Mono.create(sink -> {
            handlers.checkAccepting(sink.contextView());
            JobCall<T> call = prepare(job, headers, 0, hasSpan, (ended, letter) -> signal(sink, ended, letter));
            context.gateway().submit(call);
            sink.onCancel(() -> call.cancel(context.gateway()));
        });
    }

    private void signal(MonoSink<Void> sink, JobCall<T> call, @Nullable DeadLetter<T> letter) {
        if (!call.isCancelled()) {
            context.gateway()
                    .signals
                    .add(letter == null ? sink::success : () -> sink.error(new DeadLetterException(letter)));
        }
    }

    /**
     * Encodes a job and counts it in the backlog. The caller must submit it.
     *
     * @param bulk identifies the call of {@code sendAll}, which observes the backlog's limit itself; 0 for {@code send}
     * @param hasSpan whether a span stays open until the job ends
     */
    JobCall<T> prepare(T job, Headers headers, long bulk, boolean hasSpan, JobCall.Listener<T> listener) {
        Bytes payload = HeaderedBytes.of(context.encode(codec, job, state.name), headers.toBytes());
        Object key = options.key() == null ? null : options.key().apply(job);
        var submit = new CallCommand.Submit(
                context.gateway().nextId(),
                state.name,
                key == null ? null : new OrderKey(key),
                policy,
                payload,
                bulk,
                0,
                JobPolicy.History.NONE);
        JobCall<T> call = new JobCall<>(context, state, job, submit, hasSpan, listener);
        state.acquire(call.size(), bulk == 0 ? options.backlogBytes() : Long.MAX_VALUE);
        return call;
    }

    static Object checkKey(Object key) {
        if (key.getClass().isArray()) {
            throw new IllegalArgumentException("The key of a job must have value equality, but was an array");
        }
        return key;
    }

    /** A user's key, whose methods cannot fail the event loop. */
    private static final class OrderKey {
        private final Object value;
        private final int hash;

        OrderKey(Object value) {
            this.value = checkKey(value);
            this.hash = value.hashCode();
        }

        @Override
        public boolean equals(@Nullable Object other) {
            try {
                return other instanceof OrderKey key && hash == key.hash && value.equals(key.value);
            } catch (RuntimeException error) {
                return true; // ordering two unrelated jobs does no harm
            }
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    @Override
    public Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs) {
        return sendAll(jobs, job -> Headers.EMPTY);
    }

    @Override
    public Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs, Function<? super T, Headers> headers) {
        Objects.requireNonNull(headers, "headers");
        Objects.requireNonNull(jobs, "jobs");
        return Flux.deferContextual(subscriber -> {
            handlers.checkAccepting(subscriber);
            ContextView parent = tracing.capture(subscriber);
            JobSource<T> source = new JobSource<>(
                    this, job -> tracing.create(destination, headers.apply(job), parent), Context.of(subscriber));
            return source.deadLetters()
                    .doOnNext(letter -> source.consumed())
                    .doOnCancel(source::withdraw)
                    .doOnSubscribe(subscription -> source.start(jobs));
        });
    }

    @Override
    public Flux<DeadLetter<T>> deadLetters() {
        return state.deadLetters.flux(options.backlogBytes()).mapNotNull(letter -> letter.apply(stored));
    }

    @Override
    public long backlog() {
        return state.jobs();
    }

    @Override
    public List<Member> workers() {
        return context.respondersOf(state.name);
    }

    @Override
    public String toString() {
        return "WorkQueue[" + name() + "]";
    }
}
