package dev.grapevine.spring.cache;

import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.cache.metrics.CacheMeterBinderProvider;
import org.springframework.boot.cache.metrics.CacheMetricsRegistrar;

/** Binds Spring Boot's cache meters to the target of a {@link SharedCacheDecorator}. */
final class DecoratedCacheMeters implements CacheMeterBinderProvider<SharedCacheDecorator> {

    private final ObjectProvider<CacheMeterBinderProvider<?>> providers;

    DecoratedCacheMeters(ObjectProvider<CacheMeterBinderProvider<?>> providers) {
        this.providers = providers;
    }

    @Override
    public MeterBinder getMeterBinder(SharedCacheDecorator cache, Iterable<Tag> tags) {
        return registry -> {
            List<CacheMeterBinderProvider<?>> all = providers.orderedStream().toList();
            new CacheMetricsRegistrar(registry, all)
                    .bindCacheToRegistry(cache.target, Tags.of(tags).stream().toArray(Tag[]::new));
        };
    }
}
