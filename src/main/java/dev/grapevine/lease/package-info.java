/** Leases: leader election, cluster-wide locks with fencing tokens, and tasks that run once per planned time. */
@NullMarked
package dev.grapevine.lease;

import org.jspecify.annotations.NullMarked;
