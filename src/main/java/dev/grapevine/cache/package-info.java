/** Cluster-wide invalidation of local caches: an eviction from a registered cache applies to all instances. */
@NullMarked
package dev.grapevine.cache;

import org.jspecify.annotations.NullMarked;
