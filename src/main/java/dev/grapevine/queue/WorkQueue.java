package dev.grapevine.queue;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;
import dev.grapevine.request.Serving;
import java.util.List;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A named queue whose jobs are each run by one worker. An {@linkplain #enqueue(Object) enqueued} job is stored in the
 * cluster, and <b>runs at least once or is kept as a dead letter</b>, as long as a copy survives. A job that is
 * {@linkplain #send(Object) sent} is a call whose sender waits for the result, and ends with that sender.
 *
 * <pre>{@code
 * WorkQueue<String> mails = grapevine.queue("mails", Codecs.utf8());
 * mails.work(job -> mailer.send(job.value())).block();
 * String id = mails.enqueue("ada@example.com").block();
 * }</pre>
 *
 * <p>A job is repeated if its handler fails or its worker is lost, so handlers must be idempotent; {@link Job#id()}
 * identifies repeats. All methods are thread-safe and non-blocking.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <T> the job type
 */
public interface WorkQueue<T> {

    /** The number of jobs that {@link #work(Function)} runs at the same time. */
    int DEFAULT_CONCURRENCY = 16;

    /** {@return the name of the queue} */
    String name();

    /**
     * Makes this member a worker that runs up to {@value #DEFAULT_CONCURRENCY} jobs at the same time.
     *
     * @param handler the handler, as for {@link #work(int, Function)}
     * @return the registration, as for {@link #work(int, Function)}
     */
    default Mono<Serving> work(Function<? super Job<T>, ? extends Publisher<?>> handler) {
        return work(DEFAULT_CONCURRENCY, handler);
    }

    /**
     * Makes this member a worker, from the subscription until it is drained or the node leaves.
     *
     * <p>A retry waits up to a minute for a different worker. If a worker is lost, the loss counts against the oldest
     * jobs that it had from each sender, up to its concurrency (256 if that is unknown). After two crashes, these jobs
     * wait 30 s and run 16 at a time. After three they run singly, and after four a job is a dead letter. Between two
     * members without storage, the loss counts against all jobs that the worker may have started.
     *
     * <p>A job can also cause a shutdown, through {@code System.exit} or a failed liveness probe. It therefore backs
     * off, from 30 s up to an hour, once four generations of members have interrupted it within 15 minutes of its due
     * time. A deploy is one generation. After about a day, the job is a dead letter.
     *
     * <p>With {@code expectedMembers}, a partitioned minority takes over no jobs for 5 minutes.
     *
     * @param concurrency the number of jobs to run at the same time, from all senders together; 1 to
     *     {@value Serving#MAX_CONCURRENCY}
     * @param handler runs a job, which is done when the returned publisher completes and is retried if it fails. It is
     *     called on a handler thread, which it may block (up to 1,024 at a time); the thread is interrupted 10 s
     *     after the job was {@linkplain Job#isCancelled cancelled}
     * @return a {@code Mono} that emits the registration once the other members know of it, or immediately if the node
     *     has not joined yet. It fails with {@link IllegalStateException} if this node already works on the queue or is
     *     stopping
     * @throws IllegalArgumentException if the concurrency is out of range
     */
    Mono<Serving> work(int concurrency, Function<? super Job<T>, ? extends Publisher<?>> handler);

    /**
     * Stores a job in the cluster on subscription. It is retried for about a day by default, and then kept as a
     * {@linkplain #deadJobs() dead letter}. A node that is starting first waits until it is ready.
     *
     * <p>Cancelling the subscription does not withdraw the job; {@link #cancel} does.
     *
     * <p>With storage, the call waits until the job is on two disks, or on one if this member is alone, and fails if that
     * takes a minute. After a failure, later jobs are refused until enough disks work again. Under the sync policy
     * {@code ALWAYS}, one of them must be this member's. Under {@code EVERY_SECOND} and {@code NEVER}, one log suffices.
     *
     * @param job the job
     * @return a {@code Mono} that emits the job's id once a second member has the job, or this one if it is alone. It
     *     fails with {@link BacklogFullException} if the queue is full, with {@link IllegalArgumentException} if the job
     *     is too large or cannot be encoded, with {@link dev.grapevine.storage.StorageException} if too few disks
     *     can take the job, and with {@link IllegalStateException} if the node is not bound
     *     or has stopped. After a {@link dev.grapevine.replicated.NotConfirmedException}, or a
     *     {@code StorageException} that says so, the job may still run
     */
    default Mono<String> enqueue(T job) {
        return enqueue(job, JobOptions.defaults());
    }

    /**
     * Stores a job with an id, a delay or headers.
     *
     * @param job the job
     * @param options the options
     * @return a {@code Mono}, as for {@link #enqueue(Object)}
     */
    default Mono<String> enqueue(T job, JobOptions options) {
        return prepare(job, options).flatMap(PreparedJob::enqueue);
    }

    /**
     * Encodes a job and checks it against all limits, so that it can be enqueued after a transaction has committed. The
     * queues of Spring's {@code Grapevine} bean do that themselves.
     *
     * @param job the job
     * @param options the options
     * @return a {@code Mono} that emits the job on the subscriber's thread, or fails as {@link #enqueue(Object)} does
     *     for a job that it refuses. The job holds no resources
     */
    Mono<PreparedJob> prepare(T job, JobOptions options);

    /**
     * Stores the jobs of a source in order, with backpressure. They take turns with single jobs and with other bulks.
     *
     * <p>A bulk leaves a tenth of the queue's capacity to single jobs. At that limit it waits, and fails with
     * {@link BacklogFullException} if no capacity becomes free within a minute.
     *
     * @param jobs the source
     * @return the ids of the accepted jobs, in order. An error, as for {@link #enqueue(Object)} or from the source,
     *     follows the ids of the jobs that were accepted before it
     */
    default Flux<String> enqueueAll(Publisher<? extends T> jobs) {
        return enqueueAll(jobs, job -> JobOptions.defaults());
    }

    /**
     * Stores the jobs of a source, each with its own options.
     *
     * @param jobs the source
     * @param options returns the options of a job
     * @return a {@code Flux}, as for {@link #enqueueAll(Publisher)}
     */
    Flux<String> enqueueAll(Publisher<? extends T> jobs, Function<? super T, JobOptions> options);

    /**
     * Withdraws an enqueued job, on any member. An attempt that has started finishes, but is not retried. Later
     * jobs of its key wait for it.
     *
     * @param id the id of the job
     * @return a {@code Mono} that emits whether there was such a job, other than a dead letter, once the reachable
     *     members know that it is withdrawn
     */
    Mono<Boolean> cancel(String id);

    /**
     * Lists the stored dead letters of the enqueued jobs, on any member.
     *
     * @return the dead letters at the time of the subscription, oldest first
     */
    Flux<DeadJob<T>> deadJobs();

    /**
     * Streams the enqueued jobs that this member gives up. Each is emitted on one member, which need not be its sender,
     * and is stored whether or not that member has a subscriber.
     *
     * @return a hot stream, as for {@link #deadLetters()}
     */
    Flux<DeadJob<T>> newDeadJobs();

    /**
     * Enqueues a stored dead letter again, with the same id and a new count of attempts.
     *
     * @param id the id of the job
     * @return a {@code Mono} that emits whether there was such a dead letter, once a second member has the job
     */
    Mono<Boolean> retry(String id);

    /**
     * Deletes a stored dead letter.
     *
     * @param id the id of the job
     * @return a {@code Mono} that emits whether there was such a dead letter
     */
    Mono<Boolean> drop(String id);

    /** {@return the counts of the enqueued jobs in the whole cluster} */
    QueueStats stats();

    /**
     * Sends a job on subscription, and waits for its result. <b>The job ends with this member.</b> It waits for as long as no worker has capacity, also before the node starts.
     *
     * <p>Cancelling withdraws a job that is waiting. A job that a worker has received finishes, but is not retried.
     *
     * <p>A job can have up to {@code maxPayloadBytes}. A stopping node waits for its jobs if the queue has a worker.
     *
     * @param job the job
     * @return a {@code Mono} that completes when a worker has finished the job, or fails with
     *     {@link DeadLetterException} when it is given up. It fails immediately with {@link BacklogFullException} if
     *     the backlog is full, and with {@link IllegalStateException} if the node is stopping
     */
    Mono<Void> send(T job);

    /**
     * Sends a job with headers, which the worker reads with {@link Job#headers()}.
     *
     * @param job the job
     * @param headers the headers
     * @return a {@code Mono}, as for {@link #send(Object)}
     */
    Mono<Void> send(T job, Headers headers);

    /**
     * Sends the jobs of a source in order, and requests only as many as fit in the backlog.
     *
     * <p>If the source fails or the node stops, the error follows once the jobs already taken have ended. Cancelling
     * cancels each job as for {@link #send}.
     *
     * <p>The call pauses at half of the backlog limit, or at 8,192 unfinished jobs of its own.
     *
     * @param jobs the source
     * @return the jobs that were given up or could not be encoded; completes when all jobs have ended
     */
    Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs);

    /**
     * Sends the jobs of a source, each with its own headers.
     *
     * @param jobs the source
     * @param headers returns the headers of a job; if it fails, the job is treated as one that could not be encoded
     * @return a {@code Flux}, as for {@link #sendAll(Publisher)}
     */
    Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs, Function<? super T, Headers> headers);

    /**
     * Streams the jobs that this member sent to the queue and gave up, including those that are unfinished when the
     * node stops, and the {@linkplain #newDeadJobs() enqueued jobs that it gives up}.
     *
     * @return a hot stream that completes when the node stops. It fails if its subscriber falls behind by more jobs
     *     than fit in the backlog
     */
    Flux<DeadLetter<T>> deadLetters();

    /** {@return the number of jobs that this member has {@linkplain #send(Object) sent} and that have not ended} */
    long backlog();

    /** {@return the members that are known to work on this queue, sorted by member id} */
    List<Member> workers();
}
