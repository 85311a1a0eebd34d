package dev.grapevine.spring.handler;

import dev.grapevine.queue.WorkQueue;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method as a worker of a {@link WorkQueue} whose jobs are JSON.
 *
 * <pre>{@code
 * @GrapevineWorker("mails")
 * void send(Mail mail) { ... }
 * }</pre>
 *
 * <p>The method takes the value or its {@link dev.grapevine.queue.Job}, and may block. The job is done when the method
 * returns, or when the {@code Mono}, {@code Flux} or {@code CompletableFuture} that it returns completes. If the method
 * fails, the job is retried.
 *
 * <p>The worker starts when the application is ready, and finishes its running jobs before any bean is destroyed.
 * It does not start if {@code grapevine.workers.enabled} is false.
 *
 * <p>In a test slice, or with a mock of {@code Grapevine}, the method is not registered.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface GrapevineWorker {

    /**
     * The name of the queue. Property placeholders are resolved.
     *
     * @return the name, 1 to 128 characters
     */
    String value();

    /**
     * The number of jobs to run at the same time. Property placeholders are resolved.
     *
     * @return a number from 1 to {@value dev.grapevine.request.Serving#MAX_CONCURRENCY}
     */
    String concurrency() default "" + WorkQueue.DEFAULT_CONCURRENCY;
}
