/**
 * Internal: causal delivery order across the publishers of a topic.
 */
@NullMarked
package dev.grapevine.protocol.topics.causal;

import org.jspecify.annotations.NullMarked;
