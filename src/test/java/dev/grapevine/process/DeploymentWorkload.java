package dev.grapevine.process;

import dev.grapevine.process.DeploymentLedger.Operation;
import java.util.List;

/**
 * The traffic of one feature in a {@link Deployment}, and what Grapevine promises for it. To cover another feature, add a
 * controller to the {@link DeployedApplication} and a workload to the {@link DeploymentProcessTest}.
 */
interface DeploymentWorkload {

    /** Names its operations in the ledger. */
    String kind();

    /** The path to which an operation is posted. */
    String path(Operation operation);

    /** The number of operations to offer to an instance in this tick of the load. */
    default int demand(DeployedInstance instance) {
        return 1;
    }

    /** Whether operations can succeed with the instances that run now. */
    default boolean isAvailable() {
        return true;
    }

    /** Whether an instance has enough at stake for a disruption to be a test, beyond having accepted operations. */
    default boolean isLoaded(DeployedInstance instance) {
        return true;
    }

    /** Whether the application may respond to this operation with the error that it did. */
    boolean mayFail(Operation operation);

    /** Safety: the broken promises, which no waiting repairs. */
    List<String> violations(List<DeployedInstance> serving);

    /**
     * Liveness: what has yet to happen for the operations up to a time.
     *
     * @param cutoff in milliseconds, or {@link Long#MAX_VALUE} after the load has stopped
     */
    List<String> outstanding(List<DeployedInstance> serving, long cutoff);

    /** What the promises allowed and did happen, for the test's output. */
    default String tolerated() {
        return "";
    }
}
