/** Work queues: each job goes to one worker. Start with {@link dev.grapevine.queue.WorkQueue}. */
@NullMarked
package dev.grapevine.queue;

import org.jspecify.annotations.NullMarked;
