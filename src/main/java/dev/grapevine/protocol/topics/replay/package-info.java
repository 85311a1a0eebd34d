/**
 * Internal: subscriptions that first receive the retained messages of a topic and then switch to live delivery.
 */
@NullMarked
package dev.grapevine.protocol.topics.replay;

import org.jspecify.annotations.NullMarked;
