package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.cache.SharedCaches;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.springframework.beans.factory.ObjectProvider;

/** Registers a counter for each shared cache and event, starting at 0. */
final class CacheMeters implements MeterBinder {

    private final SharedCaches caches;
    private final ObjectProvider<NamedCaches> named;

    CacheMeters(SharedCaches caches, ObjectProvider<NamedCaches> named) {
        this.caches = caches;
        this.named = named;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        named.ifAvailable(spring -> spring.names()
                .forEach(name -> bind(
                        registry, name, "missing", spring, it -> it.missing().contains(name) ? 1 : 0)));
        for (SharedCache<?> cache : caches.all()) {
            for (Event event : Event.values()) {
                bind(registry, cache.name(), event.name().toLowerCase(Locale.ROOT), cache, it -> it.count(event));
            }
        }
    }

    private static <T> void bind(
            MeterRegistry registry, String cache, String event, T counted, ToDoubleFunction<T> count) {
        FunctionCounter.builder("grapevine.caches", counted, count)
                .tag("cache", cache)
                .tag("event", event)
                .description("Evictions sent and received, cache clears, failures and missing caches")
                .register(registry);
    }
}
