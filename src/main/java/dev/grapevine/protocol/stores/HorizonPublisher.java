package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.HybridClock;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreRegistry.Store;
import dev.grapevine.protocol.stores.replica.DotGenerator;
import dev.grapevine.protocol.stores.replica.Horizon;
import dev.grapevine.protocol.stores.replica.HorizonTable;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Publishes this member's {@linkplain Horizon horizons} ahead of the eviction of tombstones, and applies those of all
 * members to the open stores. A cluster that empties few stores has no horizons.
 *
 * <p>A writer continues under a later epoch if its clock falls behind its horizon, or a new write would count as
 * removed. Once a writer has stopped or changed its epoch, any member drops the exceptions whose tombstones have all
 * its writes. A write behind a horizon is removed by an ordinary operation.
 */
final class HorizonPublisher {

    /** The capacity for horizons: 65,536 without exceptions. */
    private static final long MAX_BYTES = 4 << 20;

    /** The pause after a publication, per started KiB. */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final ClusterView cluster;
    private final StoreRegistry stores;
    private final StoreTombstones tombstones;
    private final HorizonTable horizons;
    private final LocalWriter writer;
    private final HybridClock clock;

    /**
     * The timestamp that the open horizon must reach when it closes. Until then it follows the clock, because a horizon
     * ahead of the clock forces a new epoch.
     */
    private final Map<Origin, HybridTimestamp> highestWrites = new TreeMap<>();

    private long pausedUntil;

    HorizonPublisher(
            ClusterView cluster,
            StoreRegistry stores,
            StoreTombstones tombstones,
            LocalWriter writer,
            HybridClock clock,
            Time now) {
        this.cluster = cluster;
        this.stores = stores;
        this.tombstones = tombstones;
        this.horizons = tombstones.horizons();
        this.writer = writer;
        this.clock = clock;
        this.pausedUntil = now.nanos();
    }

    /** Applies changed horizons. Runs in the step that changes them, so that readiness finds the removals done. */
    void apply(Time now, Effects out) {
        Store table = stores.get(HorizonTable.STORE);
        Set<Origin> changed = horizons.update(
                table == null ? DotMap.NOTHING : table.replica().map().entries());
        if (changed.isEmpty()) {
            return;
        }
        tombstones.reconsider(changed);
        for (Store store : stores.all()) {
            if (store.replica().removeRevived(changed, now, out)) {
                stores.written(store, now);
            }
        }
    }

    boolean isIdle() {
        return !tombstones.isFilling()
                || (stores.outdatedHorizons().isEmpty()
                        && tombstones.emptiedExceptions().isEmpty());
    }

    void tick(Time now, Effects out) {
        if (!isIdle() && (now.nanos() - pausedUntil >= 0 || tombstones.isBursting())) {
            publish(now, out);
        }
    }

    /** Closes this member's horizons, once it accepts no more writes. */
    void stop(Time now, Effects out) {
        if (tombstones.isFilling()) {
            stores.all().stream()
                    .filter(store -> !store.name().equals(HorizonTable.STORE))
                    .forEach(store -> store.replica().dots().used().forEach(stores::outdateHorizon));
            if (horizons.of(stores.writer()) != null) {
                stores.outdateHorizon(stores.writer(), HybridTimestamp.ZERO);
            }
            publish(now, out);
        }
    }

    private void publish(Time now, Effects out) {
        Map<Bytes, @Nullable Bytes> writes = new TreeMap<>();
        horizons.beyond(MAX_BYTES).forEach(oldest -> writes.put(Horizon.key(oldest), null));
        tombstones.emptiedExceptions().forEach((origin, emptied) -> {
            Horizon horizon = horizons.of(origin);
            Horizon next = horizon == null ? null : horizon.without(emptied);
            if (next != null && !next.equals(horizon)) {
                writes.put(Horizon.key(origin), next.toBytes());
            }
        });
        stores.outdatedHorizons().forEach((own, written) -> {
            Horizon next = current(own, written, now);
            if (next.except().size() <= Horizon.MAX_EXCEPTIONS) { // otherwise its tombstones are kept
                writes.put(Horizon.key(own), next.toBytes());
            }
        });
        stores.outdatedHorizons().clear();
        tombstones.published();
        long bytes = writes.values().stream()
                .mapToLong(value -> value == null ? 0 : value.length())
                .sum();
        pausedUntil = now.nanos() + PAUSE_NANOS * (1 + bytes / 1024);
        writer.writeInternal(HorizonTable.STORE, writes, now, out);
        apply(now, out);
    }

    /** A store that is not open here is empty, and has applied all of this member's writes. */
    private Horizon current(Origin own, HybridTimestamp written, Time now) {
        HybridTimestamp highest = written.max(highestWrites.getOrDefault(own, written));
        Map<Long, Long> except = new TreeMap<>();
        for (Store store : stores.all()) {
            String name = store.name();
            DotGenerator dots = store.replica().dots();
            boolean mayHoldWrites = dots.used().containsKey(own)
                    || (!cluster.hasReached(Phase.HANDING_OVER)
                            && dots.last().origin().equals(own));
            if (mayHoldWrites && !name.equals(HorizonTable.STORE)) {
                except.put(Horizon.hash(name), store.replica().map().context().run(own));
                highest = highest.max(dots.used().getOrDefault(own, highest));
            }
        }
        HybridTimestamp upTo = clock.now(now.wallMillis());
        Horizon before = horizons.of(own);
        upTo = before == null ? upTo : upTo.max(before.upTo()); // the clock may have been set back
        if (cluster.hasReached(Phase.HANDING_OVER) || !own.equals(stores.writer())) {
            highestWrites.remove(own);
            return new Horizon(upTo.max(highest), true, except);
        }
        highestWrites.put(own, highest);
        return new Horizon(upTo, false, except);
    }
}
