package dev.grapevine.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** The calls and conflicts of one atomic map. */
@NullMarked
final class AtomicMapMeters implements MetersByName.Group {

    final OutcomeTimers calls = new OutcomeTimers("grapevine.atomic.calls", "Time from making a call until it ends");
    final LongAdder conflicts = new LongAdder();

    @Override
    public void bindTo(MeterRegistry registry, Tags tags) {
        calls.bindTo(registry, tags);
        FunctionCounter.builder("grapevine.atomic.conflicts", conflicts, LongAdder::sum)
                .tags(tags)
                .description("Rounds that were lost to another member")
                .register(registry);
    }
}
