package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.jobs.DeadEntry;
import dev.grapevine.protocol.jobs.JobCore;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.jobs.JobIds;
import dev.grapevine.protocol.jobs.JobTag;
import dev.grapevine.protocol.jobs.NewJob;
import dev.grapevine.protocol.step.JobPolicy;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.DeadLetter;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.PreparedJob;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.runtime.support.StoppedErrors;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/** The methods of a work queue for enqueued jobs. See those of the same names in {@code WorkQueue}. */
final class StoredQueue<T> {

    /** The share of the capacity that bulks may fill. */
    private static final double BULK_SHARE = 0.9;

    /** What a worker's follow-up jobs may add to a share. Without it, a full queue whose jobs have some never drains. */
    private static final double FOLLOW_UP_SHARE = 0.2;

    /** The first jobs of a bulk count as single ones, so that many small bulks do not crowd those out. */
    private static final int SINGLES_PER_BULK = 16;

    private static final int BULK_WINDOW = 2_048;
    private static final Duration BULK_POLL = Duration.ofMillis(20);
    private static final Duration BULK_TIMEOUT = Duration.ofMinutes(1);

    final DefaultQueueAdmin admin;

    private final CallContext context;
    private final Supplier<JobLoop> loop;
    private final JobUsage usage;
    private final CallName name;
    private final Codec<T> codec;
    private final QueueOptions<T> options;
    private final GrapevineTracing tracing;
    private final Destination destination;
    private final JobPolicy policy;

    /** Creates the queue; {@code loop} throws unless the node is running. */
    StoredQueue(
            CallContext context,
            Supplier<JobLoop> loop,
            JobUsage usage,
            CallName name,
            Codec<T> codec,
            QueueOptions<T> options,
            GrapevineTracing tracing) {
        this.admin = new DefaultQueueAdmin(context, loop, name);
        this.context = context;
        this.loop = loop;
        this.usage = usage;
        this.name = name;
        this.codec = codec;
        this.options = options;
        this.tracing = tracing;
        this.destination = new Destination(Destination.Kind.QUEUE, name.name());
        this.policy = QueueView.policy(options, true);
    }

    Mono<PreparedJob> prepare(T job, JobOptions jobOptions) {
        return Mono.deferContextual(subscriber -> {
            CallMessage.Call parent = Invocation.current(subscriber);
            Draft draft = new Draft(loop.get(), job, jobOptions, 0, parent);
            return draft.fits(1)
                    ? Mono.just(draft)
                    : Mono.error(usage.full(name.name(), draft.bytes(), options.capacityBytes(), workerHint()));
        });
    }

    private String workerHint() {
        return context.respondersOf(name).isEmpty() ? " and has no worker" : "";
    }

    Flux<String> enqueueAll(Publisher<? extends T> jobs, Function<? super T, JobOptions> optionsOf) {
        Objects.requireNonNull(jobs, "jobs");
        Objects.requireNonNull(optionsOf, "options");
        return Flux.deferContextual(subscriber -> {
            JobLoop running = loop.get();
            CallMessage.Call parent = Invocation.current(subscriber);
            ContextView trace = tracing.capture(subscriber);
            AtomicLong bulk = new AtomicLong();
            AtomicReference<Throwable> failure = new AtomicReference<>(); // it follows the ids of the jobs in flight
            return Flux.<T>from(jobs)
                    .takeUntilOther(onSignalThread(running.closed()).then(Mono.error(StoppedErrors::create)))
                    .index((index, job) -> {
                        if (index == SINGLES_PER_BULK) {
                            bulk.set(running.nextBulk());
                        }
                        return new Draft(running, job, optionsOf.apply(job), bulk.get(), parent);
                    })
                    .concatMap(Draft::awaitCapacity)
                    .doOnError(failure::set)
                    .onErrorComplete()
                    .flatMapSequential(
                            draft -> draft.store(tracing.create(destination, draft.job.headers(), trace)),
                            BULK_WINDOW,
                            1)
                    .concatWith(Mono.defer(() -> Mono.justOrEmpty(failure.get()).flatMap(Mono::error)));
        });
    }

    private <R> Mono<R> onSignalThread(Mono<R> result) {
        return result.publishOn(Schedulers.fromExecutor(context.gateway().signals));
    }

    Flux<DeadJob<T>> deadJobs() {
        return Mono.defer(() -> loop.get().read(core -> core.deadLetters(name.name())))
                .flatMapIterable(letters -> letters.stream()
                        .sorted(Comparator.comparingLong(DeadEntry::failedAt))
                        .toList())
                .map(this::deadJob);
    }

    DeadJob<T> deadJob(DeadEntry letter) {
        return new StoredDeadJob(letter);
    }

    /** Returns null if the job cannot be decoded, which is counted as a rejection. */
    @Nullable DeadLetter<T> deadLetter(DeadEntry letter) {
        DeadJob<T> job = deadJob(letter);
        try {
            return new DeadLetter<>(
                    job.queue(), job.value(), job.attempts(), new IllegalStateException(job.error()), job.headers());
        } catch (IllegalArgumentException undecodable) {
            return null;
        }
    }

    QueueStats stats() {
        return usage.of(name.name());
    }

    private final class Draft implements PreparedJob {
        private final JobLoop running;
        private final String id;
        private final Bytes key;
        private final NewJob job;
        private final boolean isFollowUp;

        /** The serial of the job whose handler enqueues its own id, or 0. */
        private final long replaced;

        Draft(JobLoop running, T value, JobOptions jobOptions, long bulk, CallMessage.@Nullable Call parent) {
            running.store.disks.check();
            String given = Objects.requireNonNull(jobOptions, "options").id();
            Bytes payload = context.encode(codec, value, name);
            Object order = options.key() == null ? null : options.key().apply(value);
            if (order != null) {
                running.store.checkLinks();
            }
            this.running = running;
            this.id = given != null ? given : running.nextId();
            this.isFollowUp = parent != null && parent.name().isQueue();
            JobTag tag = given == null || parent == null || !parent.name().equals(name) ? null : JobTag.of(parent);
            this.replaced = tag != null && tag.id().equals(id) ? tag.serial() : 0;
            this.key = JobFormat.key(name.name(), id);
            this.job = new NewJob(
                    given != null,
                    NewJob.millis(CallContext.toNanos(jobOptions.delay())),
                    order == null ? null : JobIds.hash(QueueView.checkKey(order).toString()),
                    bulk,
                    policy,
                    NewJob.millis(CallContext.toNanos(options.deadLetterRetention())),
                    jobOptions.headers(),
                    payload);
            String problem = problem(job);
            if (!problem.isEmpty()) {
                throw new IllegalArgumentException("A job of " + name + " has " + problem);
            }
        }

        private String problem(NewJob candidate) {
            int headers = candidate.headers().toBytes().length();
            int length = key.length() + JobFormat.length(candidate);
            if (headers > JobTag.maxHeaderBytes(key)) {
                return headers + " bytes of headers, but the limit beside its id is " + JobTag.maxHeaderBytes(key);
            } else if (length > running.store.maxEntryBytes()) {
                return length + " bytes with its id and headers, but the limit for enqueue is "
                        + running.store.maxEntryBytes()
                        + " (maxEntryBytes, grapevine.maps.max-entry). Enqueue a reference to large data";
            }
            return "";
        }

        boolean fits(double share) {
            return usage.fits(
                            name.name(),
                            JobCore.size(key, job),
                            options.capacityBytes(),
                            isFollowUp ? share + FOLLOW_UP_SHARE : share)
                    || (job.isNamed() && running.store.entries().get(key) != null); // a duplicate adds no job
        }

        Mono<Draft> awaitCapacity() {
            if (fits(BULK_SHARE)) {
                return Mono.just(this);
            }
            Mono<Boolean> polled = Flux.interval(BULK_POLL, running.store.eventLoop)
                    .take(BULK_TIMEOUT.dividedBy(BULK_POLL))
                    .takeUntilOther(running.closed())
                    .any(poll -> fits(BULK_SHARE));
            return onSignalThread(polled)
                    .flatMap(hasCapacity -> hasCapacity || running.isClosed()
                            ? Mono.just(this)
                            : Mono.error(usage.full(
                                    name.name(),
                                    bytes(),
                                    options.capacityBytes(),
                                    " for bulks since a minute ago" + workerHint())));
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public long bytes() {
            return JobCore.size(key, job);
        }

        @Override
        public Mono<String> enqueue() {
            if (tracing == GrapevineTracing.NONE) {
                return store(job.headers());
            }
            return Mono.deferContextual(subscriber -> {
                TraceSpan span = tracing.startSend(destination, subscriber);
                return span.endWith(store(span.inject(job.headers())));
            });
        }

        Mono<String> store(Headers traceHeaders) {
            NewJob traced = job.withHeaders(traceHeaders);
            NewJob stored = problem(traced).isEmpty() ? traced : job; // a trace must not fail a job
            Mono<String> written = running.write(name.name(), JobCore.size(key, stored), core -> {
                core.enqueue(key, stored, replaced, running.wallMillis());
                return id;
            });
            // The job to be replaced may have reached its worker ahead of its entry.
            Mono<String> accepted = replaced == 0 ? written : running.agree().then(written);
            return accepted.onErrorMap(NotConfirmedException.class, error -> admin.unconfirmed("A job", error));
        }
    }

    private final class StoredDeadJob implements DeadJob<T> {
        private final DeadEntry letter;

        StoredDeadJob(DeadEntry letter) {
            this.letter = letter;
        }

        @Override
        public String queue() {
            return letter.queue();
        }

        @Override
        public String id() {
            return letter.id();
        }

        @Override
        public T value() {
            return context.decode(codec, letter.job().payload(), name);
        }

        @Override
        public Headers headers() {
            return letter.job().headers();
        }

        @Override
        public int attempts() {
            return letter.attempts();
        }

        @Override
        public String error() {
            return letter.error();
        }

        @Override
        public Instant enqueuedAt() {
            return Instant.ofEpochMilli(letter.enqueuedAt());
        }

        @Override
        public Instant failedAt() {
            return Instant.ofEpochMilli(letter.failedAt());
        }

        @Override
        public String toString() {
            return "DeadJob[queue=" + queue() + ", id=" + id() + ", attempts=" + attempts() + ", error=" + error()
                    + "]";
        }
    }
}
