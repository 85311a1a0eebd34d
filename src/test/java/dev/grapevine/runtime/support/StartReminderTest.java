package dev.grapevine.runtime.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;
import reactor.test.scheduler.VirtualTimeScheduler;

@NullMarked
class StartReminderTest {

    private final VirtualTimeScheduler timer = VirtualTimeScheduler.create();
    private final StartReminder reminder = new StartReminder("orders", () -> timer);

    @Test
    void waitingCallsLogTheRemedyOnceAfterFiveSeconds() {
        reminder.watchCall("a cancelled call", Mono.never()).subscribe().dispose();
        reminder.watchCall("a call", Mono.never()).subscribe();
        reminder.watchCall("another call", () -> true);
        assertThat(logDuring(Duration.ofMillis(4_999))).isEmpty();

        assertThat(logDuring(Duration.ofMillis(1)))
                .singleElement()
                .asString()
                .contains("orders: a call has waited 5 s", "start()", "ApplicationRunner");
    }

    @Test
    void aStartEndsTheTimer() {
        reminder.watchSubscription("ready()", Mono.never()).subscribe();

        reminder.dismiss();

        assertThat(timer.isDisposed()).isTrue();
    }

    @Test
    void aCallAfterTheStartNeedsNoTimer() {
        reminder.dismiss();

        reminder.watchCall("a call", () -> true);

        assertThat(timer.getScheduledTaskCount()).isZero();
    }

    private List<String> logDuring(Duration time) {
        return LogLines.withInfo(StartReminder.class.getName(), () -> timer.advanceTimeBy(time));
    }
}
