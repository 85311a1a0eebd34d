/** Cluster-wide invalidation of local caches: an eviction from a registered cache applies to all instances. */
@NullMarked
package dev.grapevine.cache;

import org.jspecify.annotations.NullMarked;

// Each cache has a topic and a service.
// - EvictionPublisher numbers and batches the evictions.
// - EvictionTracker records up to which number the evictions of each peer have been applied.
// - PeerConfirmer asks the peers for that number, and skips the peers that are late.
