/** Internal: the buckets of rate limits, built on a request service. See {@code docs/internals/protocols.md}. */
@NullMarked
package dev.grapevine.runtime.limit;

import org.jspecify.annotations.NullMarked;
