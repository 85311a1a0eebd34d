package dev.grapevine.spring.handler;

import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.spring.support.ScheduledTask;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.reactivestreams.Publisher;
import org.slf4j.LoggerFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Flux;

/** Validates the {@link GrapevineScheduled} methods of one context, and turns them into tasks. */
final class ScheduleScanner {

    /** The key of {@code ObservationThreadLocalAccessor}, whose class needs an optional library. */
    private static final String OBSERVATION_KEY = "micrometer.observation";

    private final ConfigurableApplicationContext context;
    private final boolean isTraced;
    private final Map<String, HandlerMethod> names = new HashMap<>();

    ScheduleScanner(ConfigurableApplicationContext context, boolean isTraced) {
        this.context = context;
        this.isTraced = isTraced;
    }

    /** Returns the task, or empty if it is turned off or the node is a mock. */
    Optional<ScheduledTask> task(HandlerMethod method, GrapevineScheduled annotation, Object bean) {
        if (AnnotatedElementUtils.hasAnnotation(method.method(), Scheduled.class)) {
            throw method.invalid("it also has @Scheduled, which runs it on every instance. Remove that", null);
        }
        if (method.isDetached()) {
            throw method.invalid("it is @Async and void, so it would run after its lease. Remove @Async", null);
        }
        method.replyType(); // rejects a result that cannot be awaited
        var invoker = method.scheduledOn(bean);
        try {
            String name = resolve(annotation.name());
            HandlerMethod other = names.putIfAbsent(name, method);
            if (other != null) {
                throw new IllegalArgumentException(
                        "the name '" + name + "' is already used by " + other + ". Use one method per name");
            }
            return schedule(annotation).flatMap(schedule -> Optional.ofNullable(
                            context.getBeanProvider(Leases.class).getIfAvailable())
                    .map(leases -> {
                        leases.lastRun(name); // validates the name
                        return new ScheduledTask(name, schedule, options(annotation), leases, observed(name, invoker));
                    }));
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException wrong) {
            throw method.invalid(String.valueOf(wrong.getMessage()), wrong);
        }
    }

    private Optional<Schedule> schedule(GrapevineScheduled annotation) {
        String cron = setting(annotation.cron());
        String rate = setting(annotation.fixedRate());
        String delay = setting(annotation.fixedDelay());
        long set = Stream.of(cron, rate, delay).filter(ScheduleScanner::isSet).count();
        if (set > 1 || (cron + rate + delay).isEmpty()) {
            throw new IllegalArgumentException("set exactly one of cron, fixedRate and fixedDelay");
        }
        if (isSet(cron)) {
            return Optional.of(CronSchedule.of(cron, ZoneId.of(setting(annotation.zone()))));
        }
        if (isSet(rate)) {
            return Optional.of(Schedule.fixedRate(duration(annotation, "fixedRate", rate)));
        }
        return set == 0
                ? Optional.empty()
                : Optional.of(Schedule.fixedDelay(duration(annotation, "fixedDelay", delay)));
    }

    private Duration duration(GrapevineScheduled annotation, String attribute, String value) {
        PropertyText.missingUnit("@GrapevineScheduled '" + resolve(annotation.name()) + "': " + attribute, value)
                .ifPresent(LoggerFactory.getLogger(ScheduleScanner.class)::warn);
        return DurationStyle.detectAndParse(value);
    }

    private TaskOptions options(GrapevineScheduled annotation) {
        String repeats = setting(annotation.maxRepeats());
        String lateness = setting(annotation.maxLateness());
        if (!repeats.matches("\\d{1,9}")) {
            throw new IllegalArgumentException("maxRepeats must be a number from 0, but was '" + repeats + "'");
        }
        if (lateness.matches("\\d+")) {
            throw new IllegalArgumentException("maxLateness needs a unit, as in " + lateness + "s");
        }
        TaskOptions options = TaskOptions.defaults().withMaxRepeats(Integer.parseInt(repeats));
        return lateness.isEmpty() ? options : options.withMaxLateness(DurationStyle.detectAndParse(lateness));
    }

    /** Gives each run an observation, and so a trace, as {@code @Scheduled} does. */
    private BiFunction<Lease, Instant, Publisher<?>> observed(
            String name, BiFunction<Lease, Instant, Publisher<?>> invoker) {
        ObservationRegistry registry =
                context.getBeanProvider(ObservationRegistry.class).getIfUnique();
        if (!isTraced || registry == null) {
            return invoker;
        }
        return (lease, planned) -> Flux.using(
                () -> Observation.createNotStarted("grapevine.schedule.run", registry)
                        .contextualName("task " + name)
                        .lowCardinalityKeyValue("task", name)
                        .start(),
                run -> Flux.defer(() -> Flux.from(run.scoped(() -> invoker.apply(lease, planned))))
                        .doOnError(run::error)
                        .contextWrite(reactor -> reactor.put(OBSERVATION_KEY, run)),
                Observation::stop);
    }

    private static boolean isSet(String attribute) {
        return !attribute.isEmpty() && !attribute.equals(Scheduled.CRON_DISABLED);
    }

    private String setting(String attribute) {
        return PropertyText.text(resolve(attribute));
    }

    private String resolve(String text) {
        return context.getEnvironment().resolveRequiredPlaceholders(text).strip();
    }
}
