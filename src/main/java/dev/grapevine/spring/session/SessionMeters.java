package dev.grapevine.spring.session;

import dev.grapevine.spring.session.SessionEvents.Event;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;

/** Registers the size of the sessions, and a counter for each event. */
record SessionMeters(SessionStore store) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        Gauge.builder("grapevine.sessions.size", store, SessionStore::bytes)
                .baseUnit("bytes")
                .description("Estimated heap of the HTTP sessions")
                .register(registry);
        Gauge.builder("grapevine.sessions.limit", store, SessionStore::maxBytes)
                .baseUnit("bytes")
                .description("Heap at which anonymous HTTP sessions are evicted")
                .register(registry);
        for (Event event : Event.values()) {
            FunctionCounter.builder("grapevine.sessions.events", store.events(), events -> events.count(event))
                    .tag("event", event.name().toLowerCase(Locale.ROOT))
                    .description("Refused, undecodable and evicted HTTP sessions, and dropped session events")
                    .register(registry);
        }
    }
}
