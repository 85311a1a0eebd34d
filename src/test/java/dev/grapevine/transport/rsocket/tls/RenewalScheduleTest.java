package dev.grapevine.transport.rsocket.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The schedule of renewals, in virtual time. */
class RenewalScheduleTest {

    private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    /**
     * When a link is renewed, in seconds after the start. The peer has a new certificate each time that a part of the former one's
     * life is over, and shows that at the next renewal.
     */
    private static List<Long> renewals(Duration life, Duration issued, Duration span, double chance) {
        List<Long> times = new ArrayList<>();
        Instant now = START;
        while (true) {
            Instant from =
                    START.plus(issued.multipliedBy(Duration.between(START, now).dividedBy(issued)));
            Instant to = from.plus(life);
            now = RenewalSchedule.next(from, to, now, chance);
            if (!now.isBefore(START.plus(span))) {
                return times;
            }
            assertThat(now).as("before the certificate ends").isBefore(to);
            times.add(Duration.between(START, now).toSeconds());
        }
    }

    private static List<Long> each(long first, long period, int count) {
        List<Long> times = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            times.add(first + i * period);
        }
        return times;
    }

    @Test
    void withCertificatesOfAnHourALinkIsRenewedOnceACertificateForThreeDays() {
        Duration hour = Duration.ofHours(1);
        Duration issued = Duration.ofMinutes(40);
        Duration days = Duration.ofDays(3);
        assertThat(renewals(hour, issued, days, 0)).isEqualTo(each(45 * 60, 40 * 60, 107));
        assertThat(renewals(hour, issued, days, 1)).isEqualTo(each(51 * 60, 40 * 60, 107));
    }

    @Test
    void withCertificatesOfThirtySecondsALinkIsRenewedOnceACertificate() {
        assertThat(renewals(Duration.ofSeconds(30), Duration.ofSeconds(20), Duration.ofMinutes(2), 0.5))
                .containsExactly(24L, 44L, 64L, 84L, 104L);
    }

    @Test
    void whileThePeerShowsTheSameCertificateItIsRenewedMoreAndMoreOftenAndEachMinuteOnceThatHasEnded() {
        Instant end = START.plusSeconds(64);
        List<Long> times = new ArrayList<>();
        Instant now = START;
        for (int i = 0; i < 9; i++) {
            now = RenewalSchedule.next(START, end, now, 0);
            times.add(Duration.between(START, now).toMillis());
        }
        assertThat(times)
                .containsExactly(48_000L, 56_000L, 60_000L, 62_000L, 63_000L, 64_000L, 124_000L, 184_000L, 244_000L);
    }

    @Test
    void whatFailedIsTriedAgainWithinAMinute() {
        assertThat(RenewalSchedule.afterFailure(START.plusSeconds(86_400), START))
                .isEqualTo(START.plusSeconds(60));
        assertThat(RenewalSchedule.afterFailure(START.plusSeconds(10), START)).isEqualTo(START.plusSeconds(5));
        assertThat(RenewalSchedule.afterFailure(START.plusMillis(10), START)).isEqualTo(START.plusSeconds(1));
        assertThat(RenewalSchedule.afterFailure(START, START)).isEqualTo(START.plusSeconds(60));
    }
}
