package dev.grapevine.micrometer;

import dev.grapevine.request.CallOutcome;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** The latency of one service or queue: a timer for each outcome in each registry. */
final class OutcomeTimers implements MetersByName.Group {

    private final String name;
    private final String description;
    private final List<Map<CallOutcome, Timer>> timersPerRegistry = new CopyOnWriteArrayList<>();

    OutcomeTimers(String name, String description) {
        this.name = name;
        this.description = description;
    }

    void record(CallOutcome outcome, long nanos) {
        for (Map<CallOutcome, Timer> timers : timersPerRegistry) {
            Objects.requireNonNull(timers.get(outcome)).record(nanos, TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void bindTo(MeterRegistry registry, Tags tags) {
        Map<CallOutcome, Timer> timers = new EnumMap<>(CallOutcome.class);
        for (CallOutcome outcome : CallOutcome.values()) {
            Timer timer = Timer.builder(name)
                    .tags(tags.and("outcome", TagValues.of(outcome)))
                    .description(description)
                    .register(registry);
            timers.put(outcome, timer);
        }
        timersPerRegistry.add(timers);
    }
}
