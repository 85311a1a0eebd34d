/** Internal: leases and scheduled tasks, built on replicated maps and their confirmed operations. */
@NullMarked
package dev.grapevine.runtime.lease;

import org.jspecify.annotations.NullMarked;
