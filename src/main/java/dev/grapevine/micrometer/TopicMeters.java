package dev.grapevine.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.concurrent.atomic.LongAdder;

/** The counters of one topic. */
final class TopicMeters implements MetersByName.Group {

    final LongAdder published = new LongAdder();
    final LongAdder delivered = new LongAdder();
    final LongAdder lost = new LongAdder();
    final LongAdder missed = new LongAdder();

    @Override
    public void bindTo(MeterRegistry registry, Tags tags) {
        register(registry, published, tags.and("direction", "out", "outcome", "published"));
        register(registry, delivered, tags.and("direction", "in", "outcome", "delivered"));
        register(registry, lost, tags.and("direction", "in", "outcome", "lost"));
        register(registry, missed, tags.and("direction", "in", "outcome", "missed"));
    }

    private static void register(MeterRegistry registry, LongAdder counter, Tags tags) {
        FunctionCounter.builder("grapevine.messages", counter, LongAdder::sum)
                .tags(tags)
                .description("Topic messages, by their outcome at this member")
                .register(registry);
    }
}
