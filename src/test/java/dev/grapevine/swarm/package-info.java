/**
 * The swarm test (Groce et al., "Swarm Testing", 2012), which uses only the public API. A {@code SwarmRun} executes a
 * {@code Plan} from the {@code PlanGenerator}: the {@code FaultInjector} records its faults in the {@code Timeline}, and each {@code Workload} reports
 * to the {@code Audit} whether the guarantees of its feature held.
 */
@NullMarked
package dev.grapevine.swarm;

import org.jspecify.annotations.NullMarked;
