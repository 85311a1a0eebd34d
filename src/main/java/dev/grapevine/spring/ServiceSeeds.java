package dev.grapevine.spring;

import dev.grapevine.discovery.SeedProvider;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Provides the instances that a service registry reports as seeds, followed by those of the application's provider.
 *
 * @param registry looks up the instances
 * @param services the service names
 * @param own the application's own provider, if any
 */
record ServiceSeeds(
        Registry registry, List<String> services, @Nullable SeedProvider own) implements SeedProvider {

    /** The prefix that marks a seed as a service name. */
    static final String PREFIX = "service:";

    /** Looks up the instances of services. */
    @FunctionalInterface
    interface Registry {

        /** Returns the current addresses of a service's instances. */
        Flux<String> instances(String service);
    }

    @Override
    public Mono<List<String>> seeds() {
        Flux<String> found = Flux.fromIterable(services).flatMap(registry::instances);
        return own == null
                ? found.collectList()
                : found.concatWith(own.seeds().flatMapIterable(seeds -> seeds)).collectList();
    }

    @Override
    public Duration refresh() {
        return own == null ? SeedProvider.super.refresh() : own.refresh();
    }
}
