package dev.grapevine.process;

import dev.grapevine.process.DeploymentLedger.Impact;
import dev.grapevine.process.DeploymentLedger.Operation;
import dev.grapevine.process.DeploymentLedger.Outcome;
import dev.grapevine.replicated.NotConfirmedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Majority writes and majority reads of a few keys. The promises are:
 *
 * <ul>
 *   <li>A read returns a value that was written, and that no confirmed write had replaced when the read began. A write
 *       that is not confirmed may take effect at any later time, or never.
 *   <li>A call fails only with {@link NotConfirmedException}, and only at a paused instance, or from the loss of the
 *       majority until all instances are back.
 * </ul>
 */
final class MajorityWorkload implements DeploymentWorkload {

    private static final int KEYS = 3;

    private final DeploymentLedger ledger;

    /** The start and the end of each period in which a majority is not promised. */
    private final TreeMap<Long, Long> suspensions = new TreeMap<>();

    MajorityWorkload(DeploymentLedger ledger) {
        this.ledger = ledger;
    }

    /** Allows calls to fail, because fewer than a majority of the instances may run. */
    void suspend() {
        suspensions.put(System.currentTimeMillis(), Long.MAX_VALUE);
    }

    /** Requires that the calls from now on succeed. */
    void resume() {
        long now = System.currentTimeMillis();
        suspensions.replaceAll((start, end) -> Math.min(end, now));
    }

    @Override
    public boolean isAvailable() {
        return !suspensions.containsValue(Long.MAX_VALUE);
    }

    @Override
    public String kind() {
        return "majority";
    }

    @Override
    public String path(Operation call) {
        return "/settings/" + key(call) + (isWrite(call) ? "/write?value=" + call.number() : "/read");
    }

    private static boolean isWrite(Operation call) {
        return call.number() % 2 == 0;
    }

    private static int key(Operation call) {
        return call.number() % KEYS;
    }

    /** A write may fail if a later one of the same instance overtakes it, so those do not overlap. */
    @Override
    public int demand(DeployedInstance instance) {
        boolean isWriting = ledger.operations(kind()).stream()
                .anyMatch(call -> call.instance() == instance && isWrite(call) && call.outcome() == Outcome.IN_FLIGHT);
        return isWriting ? 0 : 1;
    }

    @Override
    public boolean mayFail(Operation call) {
        return mayLackMajority(call) && call.response().startsWith(NotConfirmedException.class.getName());
    }

    /** Whether a call of any workload ran while its instance was not promised a majority. */
    boolean mayLackMajority(Operation call) {
        Map.Entry<Long, Long> suspension = suspensions.floorEntry(call.endedAt());
        boolean wasSuspended = suspension != null && suspension.getValue() >= call.offeredAt();
        boolean wasPaused = call.instance().wasPaused && ledger.overlaps(Impact.FAULT, call);
        return wasSuspended || wasPaused;
    }

    @Override
    public List<String> violations(List<DeployedInstance> serving) {
        List<Operation> calls = ledger.operations(kind());
        List<String> violations = new ArrayList<>();
        for (Operation read : calls) {
            if (read.isAccepted() && !isWrite(read)) {
                check(read, calls, violations);
            }
        }
        return violations;
    }

    private void check(Operation read, List<Operation> calls, List<String> violations) {
        int source = read.response().isEmpty() ? -1 : Integer.parseInt(read.response());
        if (source >= calls.size() || (source >= 0 && !writesTheKeyOf(read, calls.get(source)))) {
            violations.add(ledger.describe(read, "returned a value that was never written to its key"));
        } else if (source < read.number() && (source < 0 || calls.get(source).isAccepted())) {
            long confirmedAt = source < 0 ? 0 : calls.get(source).endedAt();
            calls.subList(source + 1, read.number()).stream()
                    .filter(write -> writesTheKeyOf(read, write) && write.isAccepted())
                    .filter(write -> write.offeredAt() > confirmedAt && write.endedAt() < read.offeredAt())
                    .findFirst()
                    .ifPresent(write -> violations.add(ledger.describe(read, "missed the confirmed " + write.id())));
        }
    }

    private static boolean writesTheKeyOf(Operation read, Operation call) {
        return isWrite(call) && key(call) == key(read);
    }

    @Override
    public List<String> outstanding(List<DeployedInstance> serving, long cutoff) {
        return List.of(); // a call ends with its HTTP response
    }
}
