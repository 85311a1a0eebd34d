package dev.grapevine.discovery;

import java.time.Duration;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * A source of seeds, such as a service registry or a file.
 *
 * <p>The node polls the provider periodically. One reachable seed is enough to join. The list may include the node
 * itself, and may be stale.
 *
 * <p>If a lookup fails, is empty, or takes longer than {@value #PATIENCE_SECONDS} s, the node keeps its previous seeds
 * and logs the problem once. A starting node with {@code expectedMembers} above one stays unready while the lookups
 * fail, so return an empty list if no instance is running.
 */
@FunctionalInterface
public interface SeedProvider {

    /** The lookup timeout, in seconds. */
    int PATIENCE_SECONDS = 5;

    /**
     * Looks up the current seeds. The node subscribes on its event loop, so a blocking lookup needs
     * {@code subscribeOn}.
     *
     * @return hosts and DNS services in the format of {@link Seed#parse}; at most 256 addresses are used
     */
    Mono<List<String>> seeds();

    /**
     * Returns the polling interval. The node applies a jitter of 25% and a minimum of 1 s.
     *
     * @return the interval; 10 s by default
     */
    default Duration refresh() {
        return Duration.ofSeconds(10);
    }

    /**
     * Returns whether the list also has the addresses of instances that are not running. Otherwise a starting node waits
     * for a listed address that times out, because a firewall may hide its cluster.
     *
     * @return {@code false} by default, and {@code true} for {@link #of}
     */
    default boolean isFixed() {
        return false;
    }

    /**
     * Returns a provider of a fixed list of seeds. Host names in the list are still resolved periodically.
     *
     * @param seeds the seeds
     * @return the provider
     */
    static SeedProvider of(List<String> seeds) {
        List<String> named = List.copyOf(seeds);
        return new SeedProvider() {
            @Override
            public Mono<List<String>> seeds() {
                return Mono.just(named);
            }

            @Override
            public boolean isFixed() {
                return true;
            }
        };
    }
}
