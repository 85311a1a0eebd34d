package dev.grapevine.process;

import dev.grapevine.process.DeployedInstance.Disruption;
import dev.grapevine.process.DeploymentLedger.Impact;
import dev.grapevine.process.DeploymentLedger.Operation;
import dev.grapevine.process.DeploymentLedger.Outcome;
import dev.grapevine.process.EffectLog.Effect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Keeps a backlog of jobs at every instance, and delays a tenth of them. The promises are:
 *
 * <ul>
 *   <li>An accepted job finishes, and does not start before its delay has passed.
 *   <li>A job starts only once, unless there is a fault between its first and its last start.
 *   <li>A job is refused only in an outage, or by an instance that is paused.
 * </ul>
 */
final class JobWorkload implements DeploymentWorkload {

    /** The method of the queue that the application calls. */
    enum Method {
        ENQUEUE,
        SEND
    }

    static final String STARTED = "started";
    static final String FINISHED = "finished";
    static final String LOST = "is lost";

    /** Per instance; about four seconds of work. */
    private static final int BACKLOG = 64;

    private static final int MAX_DELAY_SECONDS = 15;

    private final DeploymentLedger ledger;
    private final Method method;

    JobWorkload(DeploymentLedger ledger, Method method) {
        this.ledger = ledger;
        this.method = method;
    }

    @Override
    public String kind() {
        return "job";
    }

    @Override
    public String path(Operation job) {
        return method == Method.SEND
                ? "/mails/send/" + job.id()
                : "/mails/enqueue/" + job.id() + "?delay=" + delay(job);
    }

    private Duration delay(Operation job) {
        boolean delayed = method == Method.ENQUEUE && job.number() % 10 == 0;
        return Duration.ofSeconds(delayed ? 1 + job.number() / 10 % MAX_DELAY_SECONDS : 0);
    }

    private long dueAt(Operation job) {
        return job.offeredAt() + delay(job).toMillis();
    }

    /** Follows the workers' rate, so that the backlog is the same on a slow machine. */
    @Override
    public int demand(DeployedInstance instance) {
        return Math.max(0, BACKLOG - backlog(instance, List.of(Outcome.ACCEPTED, Outcome.IN_FLIGHT)));
    }

    @Override
    public boolean isLoaded(DeployedInstance instance) {
        return backlog(instance, List.of(Outcome.ACCEPTED)) >= BACKLOG * 3 / 4;
    }

    private int backlog(DeployedInstance instance, List<Outcome> outcomes) {
        ledger.effects.refresh();
        return (int) ledger.operations(kind()).stream()
                .filter(job -> job.instance() == instance && outcomes.contains(job.outcome()))
                .filter(job -> delay(job).isZero() && !isFinished(job))
                .count();
    }

    private boolean isFinished(Operation job) {
        return !ledger.effects.of(FINISHED, job.id()).isEmpty();
    }

    @Override
    public boolean mayFail(Operation job) {
        return ledger.overlaps(Impact.OUTAGE, job)
                || (job.instance().disruption != Disruption.NONE && ledger.overlaps(Impact.FAULT, job));
    }

    @Override
    public List<String> violations(List<DeployedInstance> serving) {
        // In this order: a job that was accepted, and that no instance holds afterwards, has recorded its effects.
        List<Operation> jobs = ledger.operations(kind());
        boolean drained = isDrained(serving);
        ledger.effects.refresh();
        List<String> violations = new ArrayList<>();
        for (Operation job : jobs) {
            List<Effect> starts = ledger.effects.of(STARTED, job.id());
            if (drained && job.isAccepted() && !isFinished(job)) {
                violations.add(ledger.describe(job, LOST));
            }
            if (!starts.isEmpty() && starts.get(0).millis() < dueAt(job)) {
                violations.add(ledger.describe(job, "started within its delay of " + delay(job) + ": " + starts));
            }
            if (starts.size() > 1
                    && !ledger.overlaps(Impact.FAULT, starts.get(0).millis(), last(starts))) {
                violations.add(ledger.describe(job, "was repeated without a fault: " + starts));
            }
        }
        return violations;
    }

    private static long last(List<Effect> starts) {
        return starts.get(starts.size() - 1).millis();
    }

    private static boolean isDrained(List<DeployedInstance> serving) {
        return serving.stream()
                .allMatch(instance -> instance.get("/mails/unfinished").equals("0"));
    }

    @Override
    public List<String> outstanding(List<DeployedInstance> serving, long cutoff) {
        ledger.effects.refresh();
        List<String> unfinished = ledger.operations(kind()).stream()
                .filter(job -> job.isAccepted() && dueAt(job) <= cutoff && !isFinished(job))
                .map(job -> ledger.describe(job, "has not finished: " + ledger.effects.of(STARTED, job.id())))
                .toList();
        // A job that remains in the queue would be repeated after the test.
        boolean remains = unfinished.isEmpty() && cutoff == Long.MAX_VALUE && !isDrained(serving);
        return remains ? List.of("All accepted jobs have finished, but the queue is not empty") : unfinished;
    }

    @Override
    public String tolerated() {
        return "repeated: "
                + ledger.operations(kind()).stream()
                        .map(job -> ledger.effects.of(STARTED, job.id()))
                        .filter(starts -> starts.size() > 1)
                        .collect(Collectors.groupingBy(
                                starts -> ledger.phaseAt(last(starts)), TreeMap::new, Collectors.counting()));
    }
}
