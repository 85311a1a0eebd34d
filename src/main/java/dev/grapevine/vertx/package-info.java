/** Runs Vert.x's clustered event bus on Grapevine. Start with {@link dev.grapevine.vertx.GrapevineClusterManager}. */
@NullMarked
package dev.grapevine.vertx;

import org.jspecify.annotations.NullMarked;
