package dev.grapevine.spring.handler;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CronScheduleTest {

    /** Berlin skips 02:00 to 03:00 at 2026-03-29T01:00Z, and repeats that hour from 2026-10-25T01:00Z. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 30 2 * * *   | Europe/Berlin    | 03-28T00:00 | 03-28T01:30 03-29T01:00 03-30T00:30
            0 30 2 * * *   | Europe/Berlin    | 10-24T00:00 | 10-24T00:30 10-25T00:30 10-26T01:30
            0 30 2 * * *   | Europe/Berlin    | 10-25T01:10 | 10-26T01:30 10-27T01:30 10-28T01:30
            0 30 2,3 * * * | Europe/Berlin    | 03-29T00:00 | 03-29T01:00 03-29T01:30 03-30T00:30
            0 30 * * * *   | Europe/Berlin    | 10-25T00:00 | 10-25T00:30 10-25T01:30 10-25T02:30
            @hourly        | Europe/Berlin    | 03-28T23:30 | 03-29T00:00 03-29T01:00 03-29T02:00
            0 0 * * * SUN  | Europe/Berlin    | 10-24T23:30 | 10-25T00:00 10-25T01:00 10-25T02:00
            @hourly        | Australia/Lord_Howe | 04-04T13:30 | 04-04T14:00 04-04T15:30 04-04T16:30
            @daily         | America/Santiago | 09-05T00:00 | 09-05T04:00 09-06T04:00 09-07T03:00
            """)
    void daylightSavingTimeNeitherRepeatsNorSkipsARun(String cron, ZoneId zone, String after, String expected) {
        CronSchedule schedule = CronSchedule.of(cron, zone);

        Stream<Instant> times = Stream.iterate(
                        utc(after), time -> schedule.next(time).orElseThrow())
                .skip(1)
                .limit(3);

        assertThat(times)
                .containsExactlyElementsOf(Stream.of(expected.split(" "))
                        .map(CronScheduleTest::utc)
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"0 0 4 1W * *", "0 0 * 1W * *", "0 0 4 2W * *", "0 0 4 31W * *", "0 0 4 LW * *"})
    void theNearestWeekdayDoesNotDependOnTheTimeOfTheLookup(String cron) {
        CronSchedule schedule = CronSchedule.of(cron, ZoneId.of("UTC"));
        Instant time = utc("01-01T00:00");

        for (int step = 0; step < 1_500; step++) {
            Instant next = schedule.next(time).orElseThrow();
            time = time.plus(Duration.ofHours(12));
            if (time.isBefore(next)) {
                assertThat(schedule.next(time)).as("after %s", time).contains(next);
            }
        }
    }

    private static Instant utc(String time) {
        return Instant.parse("2026-" + time + ":00Z");
    }
}
