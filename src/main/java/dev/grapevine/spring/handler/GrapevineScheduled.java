package dev.grapevine.spring.handler;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.TaskOptions;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.Instant;

/**
 * Runs a bean method on one instance of the cluster, by default at most once per planned time.
 *
 * <pre>{@code
 * @GrapevineScheduled(name = "report", cron = "0 0 4 * * *", zone = "Europe/Berlin", maxRepeats = "3")
 * void report() { ... }
 * }</pre>
 *
 * <p>The method may take the planned {@link Instant} and the {@link Lease}, and may block. The run ends when the method
 * returns, or when the {@code Mono}, {@code Flux} or {@code CompletableFuture} that it returns completes. See {@link
 * Leases#schedule} for late and failed runs. Calling the method directly takes no lease; use {@link Leases#runNow}.
 *
 * <p>Set one of {@link #cron}, {@link #fixedRate} and {@link #fixedDelay}; the value {@code -} turns the task off.
 * Property placeholders are resolved in all attributes.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface GrapevineScheduled {

    /**
     * The name that identifies the task across instances and deploys, also if the method is renamed.
     *
     * @return a name that no other method has
     */
    String name();

    /**
     * The planned times, as for Spring's {@code @Scheduled}.
     *
     * <p>If daylight saving time skips a planned time, the task runs at the end of the gap. If it repeats a planned
     * time, the task runs at the first occurrence. An expression for every hour follows elapsed time.
     *
     * <p>For the last weekday of a month, write {@code LW}. As in Spring, {@code 31W} skips a month that ends on Sunday
     * the 31st.
     *
     * @return six fields, starting with the second, or a macro such as {@code @daily}
     */
    String cron() default "";

    /**
     * The time zone of the cron expression. The default is not the JVM's, which may differ between instances.
     *
     * @return a zone id
     */
    String zone() default "UTC";

    /**
     * The period between planned times, which count from the Unix epoch.
     *
     * @return a duration such as {@code 30s} or {@code PT30S}
     */
    String fixedRate() default "";

    /**
     * The time from the end of the last run on any instance to the next run. See {@link Schedule#fixedDelay}.
     *
     * @return a duration such as {@code 30s} or {@code PT30S}
     */
    String fixedDelay() default "";

    /**
     * How often a run is started again after a deploy, a crash or a pause has interrupted it. The method must then be
     * idempotent. See {@link TaskOptions#withMaxRepeats}.
     *
     * @return a number such as {@code 3}
     */
    String maxRepeats() default "0";

    /**
     * How long after its planned time a run or its repeat may start. By default there is no limit.
     *
     * @return a duration with a unit, such as {@code 2h}
     */
    String maxLateness() default "";
}
