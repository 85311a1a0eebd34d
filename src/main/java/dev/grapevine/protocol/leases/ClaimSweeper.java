package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.Claim.State;
import dev.grapevine.protocol.leases.LeaseCore.Outcome;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.leases.Rivals.Entry;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Removes the entries that are no longer needed, after confirming the highest of their tokens as the floor.
 *
 * <p>In partial-view mode, only a member that has confirmed a claim in the last 10 s does so. The others have no links
 * to a quorum.
 */
final class ClaimSweeper {

    private static final long INTERVAL = 10_000_000_000L;
    private static final long OWN_RETENTION = 5_000_000_000L;
    private static final long FOREIGN_RETENTION = 30_000_000_000L;
    private static final int REMOVALS_PER_STEP = 256;

    private final ClaimTable table;
    private final LeaseAgenda agenda;
    private final Quorum rule;
    private boolean isScheduled;
    private long sweptAt;
    private long confirmations;

    ClaimSweeper(ClaimTable table, LeaseAgenda agenda, Quorum rule) {
        this.table = table;
        this.agenda = agenda;
        this.rule = rule;
        this.sweptAt = agenda.nanos();
    }

    /** Keeps its phase while it rests, or the next claim would make all members sweep at the same time. */
    void schedule() {
        if (!isScheduled && table.hasMoreThanFloor()) {
            isScheduled = true;
            agenda.timer().set(INTERVAL - (agenda.nanos() - sweptAt) % INTERVAL, this::sweep);
        }
    }

    private void finish() {
        isScheduled = false;
        sweptAt = agenda.nanos();
        confirmations = agenda.confirmations();
    }

    private void sweep() {
        if (agenda.contentionDelay != null && agenda.confirmations() == confirmations) {
            finish(); // it is left to a member that has the links
            return;
        }
        List<Entry> unused = new ArrayList<>(table.all().filter(this::isUnused).toList());
        if (unused.size() < 2 && table.named(ClaimTable.FLOOR).containsAll(unused)) {
            finish();
            return;
        }
        long floor = Math.max(table.floor(), new Rivals(unused).highestToken());
        ClaimKey key = new ClaimKey(ClaimTable.FLOOR, Long.toString(floor));
        unused.addAll(table.named(ClaimTable.FLOOR));
        unused.removeIf(entry -> entry.key().equals(key));
        table.write(key, new Claim(State.RELEASED, floor, 0, 0, 0, 0));
        agenda.confirm(
                rule, false, outcome -> remove((outcome == Outcome.FAILED ? List.<Entry>of() : unused).iterator()));
    }

    /** Ignores heartbeats: a member that was cut off from them would remove claims that are still in use. */
    private boolean isUnused(Entry entry) {
        boolean isOwnRelease =
                entry.claim().state() == State.RELEASED && entry.key().owner().equals(table.self);
        return isOwnRelease
                ? agenda.nanos() - entry.seenAt() >= OWN_RETENTION
                : entry.remaining(agenda.nanos()) <= -FOREIGN_RETENTION;
    }

    private void remove(Iterator<Entry> unused) {
        for (int i = 0; i < REMOVALS_PER_STEP && unused.hasNext(); i++) {
            Entry entry = unused.next();
            if (entry.claim().equals(table.get(entry.key()))) {
                table.write(entry.key(), null);
            }
        }
        if (unused.hasNext()) {
            agenda.timer().set(1, () -> remove(unused));
        } else {
            finish();
        }
    }
}
