package dev.grapevine.spring.handler;

import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.WorkQueue;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method as a listener for the {@linkplain WorkQueue#newDeadJobs() enqueued jobs that this instance gives
 * up}, in a queue whose jobs are JSON.
 *
 * <pre>{@code
 * @GrapevineDeadJobListener("mails")
 * void givenUp(DeadJob<Mail> mail) { ... }
 * }</pre>
 *
 * <p>The method takes the {@link DeadJob} or its value, and may block or return a {@code Mono}. It is called for one job
 * at a time, and at most once. If it fails, the error is logged. The dead letter stays stored in either case.
 *
 * <p>Any instance may give up any job, so every instance needs the listener. It is active from before the node joins
 * until it has stopped, also if the instance's workers are turned off.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface GrapevineDeadJobListener {

    /**
     * The name of the queue. Property placeholders are resolved.
     *
     * @return the name, 1 to 128 characters
     */
    String value();
}
