/** Internal: the handles of services and work queues, and the threads on which their callers and handlers run. */
@NullMarked
package dev.grapevine.runtime.call;

import org.jspecify.annotations.NullMarked;
