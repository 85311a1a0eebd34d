package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.support.TransactionTracker;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.cache.Cache;
import reactor.core.scheduler.Scheduler;

/**
 * A Spring cache of a ready application on a simulated node.
 *
 * @param direct the cache as its manager returns it
 * @param shared what the annotations call
 */
@NullMarked
public record SimulatedSpringCache(Cache direct, SharedCache<Object> shared) {

    public static SimulatedSpringCache of(Cache target, SharedCaches caches, Scheduler scheduler) {
        NamedCache named = new NamedCache(
                target.getName(),
                () -> caches,
                new TransactionTracker(),
                scheduler,
                new EvictionWaiter(Duration.ZERO),
                () -> false);
        named.local().add(target);
        return new SimulatedSpringCache(new SharedCacheDecorator(named, target), named.shared());
    }
}
