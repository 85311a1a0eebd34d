/** Publish-subscribe messaging. Start with {@link dev.grapevine.topic.Topic}. */
@NullMarked
package dev.grapevine.topic;

import org.jspecify.annotations.NullMarked;
