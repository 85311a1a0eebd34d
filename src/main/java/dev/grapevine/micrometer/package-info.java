/** Micrometer metrics for a node. */
@NullMarked
package dev.grapevine.micrometer;

import org.jspecify.annotations.NullMarked;
