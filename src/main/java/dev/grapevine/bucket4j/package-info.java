/** Runs Bucket4j on Grapevine. Start with {@link dev.grapevine.bucket4j.GrapevineProxyManager}. */
@NullMarked
package dev.grapevine.bucket4j;

import org.jspecify.annotations.NullMarked;
