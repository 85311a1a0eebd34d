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
 * A named queue whose jobs are each run by one worker, <b>at least once while their sender lives</b>. The sender keeps
 * a job in memory until a worker has finished it, so jobs end with their sender.
 *
 * <pre>{@code
 * WorkQueue<String> mails = grapevine.queue("mails", Codecs.utf8());
 * mails.work(job -> mailer.send(job.value())).block();
 * mails.send("ada@example.com").subscribe();
 * }</pre>
 *
 * <p>A job is repeated if its handler fails or its worker is lost, so handlers must be idempotent; {@link Job#id()}
 * identifies repeats. All methods are thread-safe and non-blocking.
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
     * @param concurrency the number of jobs to run at the same time, from all senders together; 1 to
     *     {@value Serving#MAX_CONCURRENCY}
     * @param handler runs a job, which is done when the returned publisher completes and is retried if it fails. It is
     *     called on a handler thread, which it may block (up to 1,024 at a time); the thread is interrupted if the job
     *     times out
     * @return a {@code Mono} that emits the registration once the other members know of it, or immediately if the node
     *     has not joined yet. It fails with {@link IllegalStateException} if this node already works on the queue or is
     *     stopping
     * @throws IllegalArgumentException if the concurrency is out of range
     */
    Mono<Serving> work(int concurrency, Function<? super Job<T>, ? extends Publisher<?>> handler);

    /**
     * Enqueues a job on subscription. The job waits for as long as no worker has capacity, also before the node starts.
     *
     * <p>Cancelling withdraws a job that is waiting. A job that a worker has received finishes, but is not retried.
     *
     * @param job the job
     * @return a {@code Mono} that completes when a worker has finished the job, or fails with
     *     {@link DeadLetterException} when it is given up. It fails immediately with {@link BacklogFullException} if
     *     the backlog is full, and with {@link IllegalStateException} if the node is stopping
     */
    Mono<Void> send(T job);

    /**
     * Enqueues a job with headers, which the worker reads with {@link Job#headers()}.
     *
     * @param job the job
     * @param headers the headers
     * @return a {@code Mono}, as for {@link #send(Object)}
     */
    default Mono<Void> send(T job, Headers headers) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support headers");
    }

    /**
     * Enqueues the jobs of a source in order, and requests only as many as fit in the backlog.
     *
     * <p>If the source fails or the node stops, the error follows once the jobs already taken have ended. Cancelling
     * cancels each job as for {@link #send}.
     *
     * @param jobs the source
     * @return the jobs that were given up or could not be encoded; completes when all jobs have ended
     */
    Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs);

    /**
     * Enqueues the jobs of a source, each with its own headers.
     *
     * @param jobs the source
     * @param headers returns the headers of a job; if it fails, the job is treated as one that could not be encoded
     * @return a {@code Flux}, as for {@link #sendAll(Publisher)}
     */
    default Flux<DeadLetter<T>> sendAll(Publisher<? extends T> jobs, Function<? super T, Headers> headers) {
        throw new UnsupportedOperationException(getClass().getName() + " does not support headers");
    }

    /**
     * Streams the jobs that this member sent to the queue and gave up, including those that are unfinished when the
     * node stops.
     *
     * @return a hot stream that completes when the node stops. It fails if its subscriber falls behind by more jobs
     *     than fit in the backlog
     */
    Flux<DeadLetter<T>> deadLetters();

    /** {@return the number of jobs that this member has sent to the queue and that have not ended} */
    long backlog();

    /** {@return the members that are known to work on this queue, sorted by member id} */
    List<Member> workers();
}
