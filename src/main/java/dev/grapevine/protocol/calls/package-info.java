/**
 * Internal: the core for requests and work queues. {@link dev.grapevine.protocol.calls.CallCore} composes the sessions
 * with peers, the directory of responders, the two kinds of callers, and the execution of handlers.
 */
@NullMarked
package dev.grapevine.protocol.calls;

import org.jspecify.annotations.NullMarked;
