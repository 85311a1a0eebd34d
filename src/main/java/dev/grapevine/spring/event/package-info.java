/**
 * Cluster-wide Spring application events. Annotate an event type with {@link dev.grapevine.spring.event.Shared}; its
 * listeners need no changes.
 */
@NullMarked
package dev.grapevine.spring.event;

import org.jspecify.annotations.NullMarked;
