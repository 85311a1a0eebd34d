package dev.grapevine.spring.cache;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.cache.SharedCaches;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import reactor.core.publisher.Flux;

/** Two applications on loopback that share the cache "prices". */
final class CachingApplications implements AutoCloseable {

    static final Duration SOON = Duration.ofSeconds(20);

    final ConfigurableApplicationContext here;
    final ConfigurableApplicationContext there;
    private int markers;

    CachingApplications(Class<?>... sources) {
        here = start(sources).run();
        there = start(sources)
                .properties("grapevine.seeds="
                        + here.getBean(Grapevine.class).self().address())
                .run();
        await(() -> count(here, Event.CLEARED) == 1 && count(there, Event.CLEARED) == 1);
    }

    static SpringApplicationBuilder start(Class<?>... sources) {
        return new SpringApplicationBuilder(sources)
                .web(WebApplicationType.NONE)
                .properties("spring.application.name=prices", "grapevine.bind=127.0.0.1:0", "grapevine.caches=prices");
    }

    static void await(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(2))
                .onBackpressureDrop()
                .takeUntil(tick -> condition.getAsBoolean())
                .blockLast(SOON);
    }

    static long count(ConfigurableApplicationContext context, Event event) {
        return context.getBean(SharedCaches.class).all().iterator().next().count(event);
    }

    static Cache cache(ConfigurableApplicationContext context) {
        return Objects.requireNonNull(context.getBean(CacheManager.class).getCache("prices"));
    }

    /** Makes a change and waits until the other application has applied one more eviction. */
    void delivered(Runnable change) {
        long before = count(there, Event.RECEIVED);
        change.run();
        await(() -> count(there, Event.RECEIVED) > before);
    }

    /** Waits until the other application has applied all evictions that were sent so far, which arrive in order. None may be a clear. */
    void flush() {
        String marker = "marker " + markers++;
        cache(there).putIfAbsent(marker, 0);
        cache(here).evict(marker);
        await(() -> cache(there).get(marker) == null);
    }

    @Override
    public void close() {
        there.close();
        here.close();
    }
}
