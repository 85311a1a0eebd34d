package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.leases.Rivals.Entry;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The protocol core of leases: a single-threaded state machine without a clock or I/O of its own. A step {@linkplain
 * #begin begins} with the time and the changes of the store, takes any number of inputs, and {@linkplain #end ends} with
 * its effects.
 *
 * <p>{@link ClaimTable} owns the claims and when each was first seen. One {@link LeaseContender} per name holds the
 * local requests and the claim that has won, {@link LeaseRenewer} the renewals, and {@link LeaseAgenda} the timers and
 * pending confirmations.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A claim wins only after it is confirmed and a read shows no rival that blocks it.
 *   <li>Its token exceeds those of all rivals that this read shows.
 *   <li>At most one local request holds a name.
 * </ul>
 */
public final class LeaseCore {

    public static final String STORE = "grapevine.leases";

    /** The timeout of one confirmed read or write. */
    public static final long CALL_NANOS = 3_000_000_000L;

    /** How long a request may take, after its wait, to learn whether the lease is held. */
    public static final long DECISION_NANOS = 5_000_000_000L;

    private static final int REWRITES_PER_RENEWAL = 256;

    /**
     * A request for a lease.
     *
     * @param name see {@link ClaimKey#name}
     * @param maxWait how long to wait for other holders, in nanoseconds
     */
    public record Request(long id, String name, LeaseTerms terms, long maxWait) {
        public static final long INDEFINITELY = Long.MAX_VALUE;
    }

    /** The result of a {@link LeaseEffect.Confirm}. */
    public enum Outcome {
        CONFIRMED,
        /** Confirmed without the members that have left like this one, so it allows no acquisition. */
        ORPHANED,
        FAILED
    }

    private final LeaseAgenda agenda;
    private final ClaimTable table;
    private final LeaseRenewer renewer;
    private final ClaimSweeper sweeper;
    private final Map<String, LeaseContender> contenders = new LinkedHashMap<>();

    /** Creates the core of the {@linkplain ClaimKey#owner owner} {@code self}, which removes unused entries under a rule. */
    public LeaseCore(String self, Quorum sweepRule, Time now) {
        this(self, sweepRule, REWRITES_PER_RENEWAL, now);
    }

    LeaseCore(String self, Quorum sweepRule, int rewritesPerRenewal, Time now) {
        this.agenda = new LeaseAgenda(now);
        this.table = new ClaimTable(self, agenda);
        this.renewer = new LeaseRenewer(table, agenda, rewritesPerRenewal);
        this.sweeper = new ClaimSweeper(table, agenda, sweepRule);
    }

    /** Begins a step with all changes of the local replica since the last one. */
    public void begin(List<LeaseEffect.Write> changes, Time now) {
        agenda.now = now;
        Set<LeaseContender> affected = new LinkedHashSet<>();
        for (LeaseEffect.Write change : changes) {
            LeaseContender contender = contenders.get(change.key().name());
            if (table.observe(change.key(), change.claim()) && contender != null) {
                affected.add(contender);
            }
        }
        affected.forEach(LeaseContender::advance);
    }

    /** Sets this member's {@link ContentionDelay} in partial-view mode, or null in a full mesh. */
    public void setContentionDelay(@Nullable Duration delay) {
        agenda.contentionDelay = delay;
    }

    /** Queues a request, which must be released even if it is refused. */
    public void acquire(Request request) {
        contenders
                .computeIfAbsent(
                        request.name(),
                        name -> new LeaseContender(request, table, agenda, renewer, () -> contenders.remove(name)))
                .add(request);
    }

    /** Ends a request in any state. After an {@link #abort}, rivals respect its claim for the grace period. */
    public void release(Request request, long gracePeriod) {
        LeaseContender contender = contenders.get(request.name());
        if (contender == null) {
            agenda.emit(new LeaseEffect.Released(request.id()));
        } else {
            contender.remove(request, gracePeriod);
        }
    }

    /** Stops renewing a lease whose holder saw its deadline pass before the last renewal reached it. */
    public void expired(Request request) {
        LeaseContender contender = contenders.get(request.name());
        if (contender != null) {
            contender.expired(request);
        }
    }

    /** Reports a confirmation that ended before this step began. */
    public void confirmed(long id, Outcome outcome) {
        agenda.confirmed(id, outcome);
    }

    /** Prepares this member's leave. The step's effects must be applied before the leave is announced. */
    public void leave() {
        renewer.leave();
    }

    /** Refuses the waiting requests, and loses the leases. With rivals, their claims last for the grace period. */
    public void abort(boolean hasRivals) {
        contenders.values().forEach(contender -> contender.abort(hasRivals));
    }

    /** Ends the step. Its writes precede its other effects. */
    public List<LeaseEffect> end() {
        List<LeaseEffect> effects = agenda.endStep();
        sweeper.schedule();
        return effects;
    }

    /** Returns the nanoseconds from the last step until another is needed, or {@link Long#MAX_VALUE}. */
    public long untilStep() {
        return agenda.untilTimer();
    }

    /** Returns the other owner that holds a name, given its current entries. Changes nothing. */
    public @Nullable String holder(Map<ClaimKey, Claim> claims, long now) {
        List<Entry> entries = new ArrayList<>();
        claims.forEach((key, claim) -> entries.add(table.observed(key, claim, now)));
        Entry blocker = table.rivals(entries).blocker(now);
        return blocker != null && blocker.isHeld() ? blocker.key().owner() : null;
    }
}
