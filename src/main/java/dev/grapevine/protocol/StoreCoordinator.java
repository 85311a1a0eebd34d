package dev.grapevine.protocol;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.stores.Census;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Passes local writes to the stores and the rumors, and reports the absent voters. */
final class StoreCoordinator {

    private final AntiEntropyCore stores;
    private final StoreRumors rumors;
    private final ClusterView cluster;
    private final Effects out;

    /** When the stores need a tick, or null if they may have changed. Asking visits all of them, which no message should pay for. */
    private @Nullable Long dueAt;

    private boolean isStoring;
    private Effect.AbsenceChanged absence = Effect.AbsenceChanged.NONE;

    StoreCoordinator(AntiEntropyCore stores, StoreRumors rumors, ClusterView cluster, Effects out) {
        this.stores = stores;
        this.rumors = rumors;
        this.cluster = cluster;
        this.out = out;
    }

    void update(Input.Update update, Time now) {
        write(update.store(), update.decision().decide(stores.entries(update.store())), now);
    }

    void write(String store, List<Input.Write> writes, Time now) {
        List<Input.Write> replaced = stores.prepareWrite(store, writes);
        apply(store, writes, now);
        if (!replaced.isEmpty()) {
            apply(replaced.get(0).store(), replaced, now);
        }
    }

    private void apply(String store, List<Input.Write> writes, Time now) {
        List<Operation> made = stores.write(store, writes, now, out);
        if (cluster.isPartial()) {
            made.forEach(operation -> rumors.written(store, operation, out));
        }
    }

    void writeCensus(List<Input.Write> writes, Time now) {
        if (!writes.isEmpty()) {
            apply(Census.STORE, writes, now);
            stores.censusWritten(cluster.peers().present().keySet(), now, out);
        }
    }

    void reportAbsence() {
        Effect.AbsenceChanged current = stores.absence();
        if (!current.equals(absence)) {
            absence = current;
            out.add(current);
        }
    }

    void memberChanged(Origin member, MemberStatus status, Time now) {
        stores.memberChanged(member, status, now);
        if (!status.isPresent() || absence.voters() > 0) {
            reportAbsence(); // in the same step, so that the quorum never counts a smaller cluster
        }
    }

    void storageChanged(boolean isWorking) {
        isStoring = isWorking;
    }

    boolean hasUnstoredData() {
        return !isStoring && stores.hasData();
    }

    /** Records that the stores may have changed. */
    void replan() {
        dueAt = null;
    }

    long untilTick(long max, Time now) {
        if (dueAt == null) {
            dueAt = now.nanos() + Math.min(max, stores.untilTick(now));
        }
        return dueAt - now.nanos();
    }
}
