package dev.grapevine.discovery;

import dev.grapevine.membership.Address;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import reactor.core.publisher.Mono;

/**
 * A shared place, such as a database table, in which members record their addresses and find those of the others.
 *
 * <p>A node registers when it joins and then about every 10 s, and removes its entry when it stops. It ignores entries
 * that are older than a minute, and removes them too. While a registration fails or takes longer than
 * {@value SeedProvider#PATIENCE_SECONDS} s, a running node keeps its previous seeds, and a starting node becomes ready
 * only by syncing from a ready peer.
 *
 * <p>Each node calls the registry and subscribes to its results on a dedicated thread, which may block.
 *
 * <p>If a starting node finds no ready peer, the entries decide when it is ready:
 *
 * <ul>
 *   <li>If entries have expired, it waits 20 s. After an outage, their owners may be about to renew them.
 *   <li>If an unreachable member keeps renewing its entry, the node stays unready. The entry of a killed member delays
 *       it by up to 15 s.
 *   <li>If another process renews the entry with the node's own address, the node stays unready, even with
 *       {@code readyWhenRefused}. This can happen to containers on different hosts. The node takes over an entry that
 *       is unchanged for 15 s.
 * </ul>
 *
 * <p>Two nodes that start together with one address notice each other during {@code readyGracePeriod}, so do not
 * shorten that setting. Deployments that share a registry and a cluster name form one cluster.
 *
 * @see JdbcSeedRegistry
 * @see R2dbcSeedRegistry
 */
public interface SeedRegistry {

    /**
     * Creates or renews a member's entry, and then reads the entries of its cluster. The entry must be visible to others
     * before the read begins, so that of two members that register simultaneously, at least one finds the other.
     *
     * @param cluster the cluster name
     * @param self the address that the member advertises
     * @return the time since each entry was renewed, by its address as {@code host:port}; includes the member's own
     */
    Mono<Map<String, Duration>> register(String cluster, Address self);

    /**
     * Reads the entries of a cluster without changing any. A starting node uses them to select among its network
     * interfaces, and to detect that another instance renews the entry with its address. It does neither by default.
     *
     * @param cluster the cluster name
     * @return the time at which each entry was last renewed, by its address as {@code host:port}, or an empty
     *     {@code Mono} if that is not supported. The times are compared only with each other. They must reflect every
     *     completed registration, have a resolution of a second or finer, and not change between renewals
     */
    default Mono<Map<String, Instant>> entries(String cluster) {
        return Mono.empty();
    }

    /**
     * Removes an entry, if it exists.
     *
     * @param cluster the cluster name
     * @param address the address of the entry
     * @return a {@code Mono} that completes when the entry is removed
     */
    Mono<Void> remove(String cluster, Address address);

    /**
     * Returns whether the entries are exactly the members that are running. A node that finds only its own entry is
     * then ready immediately. It reads the registry about every second, lets no entry expire, and takes a member whose
     * entry is gone to have ended.
     *
     * @return {@code false} by default
     */
    default boolean isExact() {
        return false;
    }
}
