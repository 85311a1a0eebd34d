package dev.grapevine.spring.web;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Registers the meters of browser streams. */
final class StreamMeters implements MeterBinder {

    private final StreamCounts counts;

    StreamMeters(StreamCounts counts) {
        this.counts = counts;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        Gauge.builder("grapevine.streams.clients", counts.clients, AtomicInteger::get)
                .description("Open browser streams")
                .register(registry);
        Gauge.builder("grapevine.streams.buffered", counts.bufferedBytes, AtomicLong::get)
                .baseUnit("bytes")
                .description("Messages kept for browser streams that resume")
                .register(registry);
        FunctionCounter.builder("grapevine.streams.refused", counts.refused, LongAdder::sum)
                .description("Browser streams refused at the limit")
                .register(registry);
        counts.resets.forEach(
                (reason, count) -> FunctionCounter.builder("grapevine.streams.resets", count, LongAdder::sum)
                        .tag("reason", reason.name().toLowerCase(Locale.ROOT))
                        .description("Resets sent to browser streams")
                        .register(registry));
    }
}
