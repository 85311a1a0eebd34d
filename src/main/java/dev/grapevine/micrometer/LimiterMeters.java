package dev.grapevine.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** The verdicts of one rate limiter. */
@NullMarked
final class LimiterMeters implements MetersByName.Group {

    private final LongAdder granted = new LongAdder();
    private final LongAdder refused = new LongAdder();

    void record(boolean isGranted) {
        (isGranted ? granted : refused).increment();
    }

    @Override
    public void bindTo(MeterRegistry registry, Tags tags) {
        bind(registry, tags.and("outcome", "granted"), granted);
        bind(registry, tags.and("outcome", "refused"), refused);
    }

    private static void bind(MeterRegistry registry, Tags tags, LongAdder count) {
        FunctionCounter.builder("grapevine.limits.attempts", count, LongAdder::sum)
                .tags(tags)
                .description("Attempts to acquire permits")
                .register(registry);
    }
}
