package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import reactor.core.publisher.Flux;

/** Bounded waits for tests with real threads. */
public final class Await {

    /** How long anything may take on a busy machine. */
    public static final Duration PATIENCE = Duration.ofSeconds(60);

    private Await() {}

    /** Polls until a condition holds. */
    public static void until(String description, BooleanSupplier condition) {
        Boolean holds = Flux.interval(Duration.ZERO, Duration.ofMillis(5))
                .take(PATIENCE)
                .any(tick -> condition.getAsBoolean())
                .block();
        assertThat(holds).as(description).isTrue();
    }

    /** Blocks until a latch opens, and returns false if the thread is interrupted first. */
    public static boolean opened(CountDownLatch latch) {
        try {
            assertThat(latch.await(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .as("%s opens", latch)
                    .isTrue();
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
