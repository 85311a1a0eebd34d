package dev.grapevine.spring.handler;

import dev.grapevine.lease.Schedule;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.CronExpression;

/**
 * A cron expression in a time zone. As in Unix cron, a time of day is planned once even if a change of daylight saving
 * time skips or repeats it, and an expression for every hour follows elapsed time.
 */
record CronSchedule(CronExpression cron, ZoneId zone, boolean isHourly) implements Schedule {

    static CronSchedule of(String expression, ZoneId zone) {
        CronExpression cron = CronExpression.parse(expression);
        LocalDateTime first = cron.next(LocalDateTime.of(2000, 1, 1, 0, 0));
        if (first == null) {
            throw new IllegalArgumentException("the cron expression '" + expression + "' never matches");
        }
        boolean isHourly = IntStream.range(0, 24)
                .mapToObj(first::withHour)
                .allMatch(time -> time.equals(cron.next(time.minusNanos(1))));
        return new CronSchedule(cron, zone, isHourly);
    }

    @Override
    public Optional<Instant> next(Instant after) {
        if (isHourly) {
            return Optional.ofNullable(nextElapsed(after, zone.getRules().getOffset(after.plusNanos(1))));
        }
        LocalDateTime time = match(LocalDateTime.ofInstant(after, zone));
        while (time != null && !instant(time).isAfter(after)) {
            time = match(time);
        }
        return Optional.ofNullable(time).map(this::instant);
    }

    /** Evaluates one offset at a time, because the expression's own arithmetic can stall at a change of half an hour. */
    private @Nullable Instant nextElapsed(Instant after, ZoneOffset offset) {
        LocalDateTime time = match(LocalDateTime.ofInstant(after, offset));
        if (time == null) {
            return null;
        }
        Instant next = time.toInstant(offset);
        ZoneOffsetTransition change = zone.getRules().nextTransition(after.plusNanos(1));
        return change == null || next.isBefore(change.getInstant())
                ? next
                : nextElapsed(change.getInstant().minusNanos(1), change.getOffsetAfter());
    }

    /**
     * Starts two days earlier. Asked between a day of the month and its nearest weekday, Spring gives another answer than
     * before: on Sunday the 2nd, {@code 1W} skips Monday the 3rd.
     */
    private @Nullable LocalDateTime match(LocalDateTime after) {
        LocalDateTime time = cron.next(after.minusDays(3).with(LocalTime.MAX));
        while (time != null && !time.isAfter(after)) {
            time = cron.next(time.toLocalDate().equals(after.toLocalDate()) ? after : time.with(LocalTime.MAX));
        }
        return time;
    }

    /** A skipped time is planned at the end of the gap, and a repeated one at its first occurrence. */
    private Instant instant(LocalDateTime time) {
        ZoneOffsetTransition transition = zone.getRules().getTransition(time);
        return transition != null && transition.isGap()
                ? transition.getInstant()
                : time.atZone(zone).toInstant();
    }
}
