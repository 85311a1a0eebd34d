/** Cluster-wide invalidation of local caches: an eviction from a registered cache applies to all instances. */
@NullMarked
package dev.grapevine.cache;

import org.jspecify.annotations.NullMarked;

// This package uses only Grapevine's public API: a topic and a service for each cache.
// - EvictionPublisher numbers and batches the evictions.
// - EvictionTracker records up to which number the evictions of each peer have been applied.
// - EvictionConfirmer asks the peers for that number, and skips the peers that are late.
