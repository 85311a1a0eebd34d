/** Cluster-wide rate limits. Start with {@link dev.grapevine.limit.RateLimiter}. */
@NullMarked
package dev.grapevine.limit;

import org.jspecify.annotations.NullMarked;
