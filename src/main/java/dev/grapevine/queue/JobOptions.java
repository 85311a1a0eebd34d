package dev.grapevine.queue;

import dev.grapevine.header.Headers;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The id, delay and headers of one {@linkplain WorkQueue#enqueue(Object, JobOptions) enqueued} job. Immutable.
 *
 * <pre>{@code
 * reminders.enqueue(reminder, JobOptions.defaults().withId("cart/" + cart.id()).withDelay(Duration.ofHours(1)))
 * }</pre>
 */
public final class JobOptions {

    /** The maximum number of characters of an id. */
    public static final int MAX_ID_LENGTH = 256;

    private static final JobOptions DEFAULTS = new JobOptions(null, Duration.ZERO, Headers.EMPTY);

    private final @Nullable String id;
    private final Duration delay;
    private final Headers headers;

    private JobOptions(@Nullable String id, Duration delay, Headers headers) {
        this.id = id;
        this.delay = delay;
        this.headers = headers;
    }

    /** {@return the default options: a generated id, no delay and no headers} */
    public static JobOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns a copy with the job's id. While a job with this id is delayed, waiting, running or being retried in the
     * queue, enqueuing another one succeeds and changes nothing. A dead letter with this id is replaced, and so is a job
     * whose own handler enqueues its id.
     *
     * <p>A handler should enqueue its own id last, because the replaced job is not retried. The new job is added even
     * if the old one was cancelled while it ran. If two members enqueue one id concurrently, either job or both may
     * run.
     *
     * @param id 1 to {@value #MAX_ID_LENGTH} characters
     * @return the modified copy
     * @throws IllegalArgumentException if the id is blank or too long, or has an unpaired surrogate
     */
    public JobOptions withId(String id) {
        if (Objects.requireNonNull(id, "id").isBlank() || id.length() > MAX_ID_LENGTH) {
            throw new IllegalArgumentException("The id of a job must have 1 to " + MAX_ID_LENGTH
                    + " characters and not be blank, but has " + id.length());
        }
        if (id.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
            throw new IllegalArgumentException("The id of a job must not contain an unpaired surrogate");
        }
        return new JobOptions(id, delay, headers);
    }

    /**
     * Returns a copy with the time from enqueuing until the job is due. It is measured by the members' wall clocks.
     *
     * @param delay the delay; zero or negative for a job that is due immediately, which is the default
     * @return the modified copy
     */
    public JobOptions withDelay(Duration delay) {
        return new JobOptions(id, delay.isNegative() ? Duration.ZERO : delay, headers);
    }

    /**
     * Returns a copy with the headers that the worker reads with {@link Job#headers()}.
     *
     * @param headers the headers; default none
     * @return the modified copy
     */
    public JobOptions withHeaders(Headers headers) {
        return new JobOptions(id, delay, Objects.requireNonNull(headers, "headers"));
    }

    /** {@return the id, or null if one is generated} */
    public @Nullable String id() {
        return id;
    }

    /** {@return the time until the job is due} */
    public Duration delay() {
        return delay;
    }

    /** {@return the headers} */
    public Headers headers() {
        return headers;
    }

    @Override
    public String toString() {
        return "JobOptions[id=" + id + ", delay=" + delay + ", headers=" + headers + "]";
    }
}
