/** Internal: topic handles, subscriptions and the subscriber backlog. */
@NullMarked
package dev.grapevine.runtime.topic;

import org.jspecify.annotations.NullMarked;
