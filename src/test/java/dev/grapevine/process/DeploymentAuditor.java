package dev.grapevine.process;

import dev.grapevine.process.DeployedInstance.Disruption;
import dev.grapevine.process.DeploymentLedger.Operation;
import dev.grapevine.process.DeploymentLedger.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Compares the {@link DeploymentLedger} with the promises of the workloads. */
record DeploymentAuditor(Deployment deployment, DeploymentLedger ledger, List<DeploymentWorkload> workloads) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** This many take longer than a job runs, so a job that meets one phase has not started in the previous one. */
    private static final int MIN_ACCEPTED = 20;

    private static final int MAX_REPORTED = 20;

    /** Waits until every serving instance has accepted further operations of each workload, and is loaded. */
    void awaitLoaded() {
        long since = System.currentTimeMillis();
        await(() -> workloads.stream()
                .filter(DeploymentWorkload::isAvailable)
                .flatMap(workload -> deployment.serving().stream()
                        .filter(instance -> !isLoaded(workload, instance, since))
                        .map(instance -> instance + " has too little load of the kind " + workload.kind()))
                .toList());
    }

    private boolean isLoaded(DeploymentWorkload workload, DeployedInstance instance, long since) {
        List<Operation> operations = ledger.operations(workload.kind());
        assertNone(failures(workload, operations));
        return workload.isLoaded(instance)
                && operations.stream()
                                .filter(each -> each.instance() == instance && each.isAccepted())
                                .filter(each -> each.offeredAt() >= since)
                                .count()
                        >= MIN_ACCEPTED;
    }

    /** Accounts for all operations so far, while the load continues. */
    void audit() {
        for (DeploymentWorkload workload : workloads) {
            audit(workload, System.currentTimeMillis());
        }
    }

    /** Accounts for all operations after the load has stopped, and prints their totals. */
    void finalAudit() {
        for (DeploymentWorkload workload : workloads) {
            audit(workload, Long.MAX_VALUE);
            System.out.printf(
                    "%s: %s %s%n",
                    workload.kind(),
                    ledger.operations(workload.kind()).stream()
                            .collect(Collectors.groupingBy(Operation::outcome, TreeMap::new, Collectors.counting())),
                    workload.tolerated());
        }
    }

    /** Waits until nothing up to the cutoff is outstanding, and fails as soon as a promise is broken. */
    void audit(DeploymentWorkload workload, long cutoff) {
        await(() -> {
            List<DeployedInstance> serving = deployment.serving();
            List<String> outstanding = new ArrayList<>();
            ledger.operations(workload.kind()).stream()
                    .filter(each -> each.outcome() == Outcome.IN_FLIGHT && each.offeredAt() <= cutoff)
                    .filter(each -> serving.contains(each.instance()))
                    .forEach(each -> outstanding.add(ledger.describe(each, "has no response")));
            outstanding.addAll(workload.outstanding(serving, cutoff));
            assertNone(workload.violations(serving));
            assertNone(failures(workload, ledger.operations(workload.kind())));
            return outstanding;
        });
    }

    /** Only a disrupted instance may drop a connection, and only the workload can excuse an error. */
    private List<String> failures(DeploymentWorkload workload, List<Operation> operations) {
        return operations.stream()
                .filter(each -> (each.outcome() == Outcome.FAILED && !workload.mayFail(each))
                        || (each.outcome() == Outcome.UNANSWERED && each.instance().disruption == Disruption.NONE))
                .map(each -> ledger.describe(each, "must not fail"))
                .toList();
    }

    private static void await(Supplier<List<String>> outstanding) {
        long start = System.nanoTime();
        for (List<String> left = outstanding.get(); !left.isEmpty(); left = outstanding.get()) {
            if (System.nanoTime() - start > Deployment.TIMEOUT.toNanos()
                    || Thread.currentThread().isInterrupted()) {
                assertNone(left);
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static void assertNone(List<String> problems) {
        if (!problems.isEmpty()) {
            throw new AssertionError("The ledger has " + problems.size() + " problem(s):\n"
                    + problems.stream().limit(MAX_REPORTED).collect(Collectors.joining("\n")));
        }
    }
}
