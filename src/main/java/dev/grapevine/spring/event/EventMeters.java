package dev.grapevine.spring.event;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;

/** Registers a counter for each event topic and outcome, starting at 0. */
final class EventMeters implements MeterBinder {

    private final List<EventTopic> topics;

    EventMeters(List<EventTopic> topics) {
        this.topics = topics;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        topics.forEach(topic -> topic.counts()
                .each((outcome, counter) -> FunctionCounter.builder("grapevine.events", counter, LongAdder::sum)
                        .tag("topic", topic.name())
                        .tag("outcome", outcome.name().toLowerCase(Locale.ROOT))
                        .description("Spring events shared between instances, by their outcome at this instance")
                        .register(registry)));
    }
}
