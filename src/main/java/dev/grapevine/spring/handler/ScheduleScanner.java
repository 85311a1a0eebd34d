package dev.grapevine.spring.handler;

import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.spring.support.ScheduledTask;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;

/** Validates the {@link GrapevineScheduled} methods of one context, and turns them into tasks. */
final class ScheduleScanner {

    private final ConfigurableApplicationContext context;
    private final Map<String, HandlerMethod> names = new HashMap<>();

    ScheduleScanner(ConfigurableApplicationContext context) {
        this.context = context;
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
                        return new ScheduledTask(name, schedule, leases, invoker);
                    }));
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException wrong) {
            throw method.invalid(String.valueOf(wrong.getMessage()), wrong);
        }
    }

    private Optional<Schedule> schedule(GrapevineScheduled annotation) {
        String cron = resolve(annotation.cron());
        String rate = resolve(annotation.fixedRate());
        if (isSet(cron) == isSet(rate)) {
            if (isSet(cron) || (cron + rate).isEmpty()) {
                throw new IllegalArgumentException("set either cron or fixedRate");
            }
            return Optional.empty();
        }
        return Optional.of(
                isSet(rate)
                        ? Schedule.fixedRate(DurationStyle.detectAndParse(rate))
                        : CronSchedule.of(cron, ZoneId.of(resolve(annotation.zone()))));
    }

    private static boolean isSet(String attribute) {
        return !attribute.isEmpty() && !attribute.equals(Scheduled.CRON_DISABLED);
    }

    private String resolve(String text) {
        return context.getEnvironment().resolveRequiredPlaceholders(text).strip();
    }
}
