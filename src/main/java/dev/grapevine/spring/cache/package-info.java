/** Cluster-wide eviction for the Spring caches listed in {@code grapevine.caches}. */
@NullMarked
package dev.grapevine.spring.cache;

import org.jspecify.annotations.NullMarked;
