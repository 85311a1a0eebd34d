/**
 * Internal: leases and scheduled tasks, built on replicated maps and their confirmed operations.
 *
 * <ul>
 *   <li>{@code LeaseLoop} connects the core of leases to its host, and applies its effects.
 *   <li>{@code LeaseRequest} keeps the holder's deadline. {@code LeasedWork} cancels its work, and delays the release
 *       until that has settled.
 *   <li>{@code ProtectedBranches} shields the branches of {@code Lease.protect} from cancellation.
 *   <li>{@code OnceCall} marks a name under its lease.
 *   <li>{@code TaskRunner} runs a scheduled task, {@code RunPlan} selects the planned time, {@code RunHistory} records
 *       the runs, and {@code TaskTrigger} passes on {@code runNow}.
 * </ul>
 */
@NullMarked
package dev.grapevine.runtime.lease;

import org.jspecify.annotations.NullMarked;
