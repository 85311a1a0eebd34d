package dev.grapevine.protocol.stores.readiness;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.readiness.InitialSyncTracker.LocalState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What a peer has announced to a member in its initial sync. */
final class SyncSource {

    private static final long QUIET_NANOS = 1_000_000_000L;

    final Origin origin;

    /** The first context that it reported for each store, so that later writes do not delay readiness. */
    private final Map<String, CausalContext> contexts = new TreeMap<>();

    private Set<String> listedNames = Set.of();
    private long lastDigestAt;

    @Nullable StoreList list;

    long incompleteUntil;

    /** Whether it was ready before it linked. */
    boolean wasReady;

    /** Whether it lacks data, and this member therefore does too. */
    boolean lacksData;

    /** Whether it has left or restarted, and so will not return with its data. */
    boolean hasEnded;

    SyncSource(Origin origin, Time now) {
        this.origin = origin;
        this.lastDigestAt = now.nanos();
    }

    void listed(StoreList next, Time now) {
        boolean hasCompleted = list != null && list.lacksData() && !next.lacksData();
        if (hasCompleted) {
            contexts.clear(); // they predate the data that it was waiting for
            lastDigestAt = now.nanos() - QUIET_NANOS;
        }
        wasReady |= list == null && next.ready();
        list = next;
        listedNames = next.stores().stream().map(StoreList.Held::name).collect(Collectors.toSet());
        incompleteUntil = now.nanos()
                + Math.min(next.incompleteMillis(), InitialSyncTracker.INCOMPLETE_FOR.toMillis()) * 1_000_000;
    }

    void digest(String store, CausalContext context, Time now) {
        // The stores that it has opened since its list must not postpone the request for an overdue digest.
        if (contexts.putIfAbsent(store, context) == null && (list == null || listedNames.contains(store))) {
            lastDigestAt = now.nanos();
        }
    }

    boolean isReady() {
        return list != null && list.ready();
    }

    boolean isComplete() {
        return list != null && list.ready() && !list.lacksData();
    }

    /** Returns whether it has left before it found a running cluster, so that its loss hides none. */
    boolean hasLeftWithoutCluster() {
        return hasEnded && list != null && !list.ready() && !list.refused() && !list.lacksData();
    }

    boolean isQuiet(Time now) {
        return now.nanos() - lastDigestAt >= QUIET_NANOS;
    }

    boolean hasDigest(String store) {
        return contexts.containsKey(store);
    }

    void askForOverdueDigests(Time now, BiConsumer<Origin, String> ask) {
        if (isQuiet(now)) {
            for (StoreList.Held held : stores()) {
                if (!hasDigest(held.name())) {
                    ask.accept(origin, held.name());
                    lastDigestAt = now.nanos();
                }
            }
        }
    }

    /** Returns the stores whose announced operations are not known to have arrived. */
    List<StoreList.Held> owed(LocalState local) {
        // Applied operations stay applied, so further checks are skipped.
        contexts.replaceAll((store, context) -> local.hasApplied(store, context) ? CausalContext.EMPTY : context);
        return stores().stream()
                .filter(held -> !CausalContext.EMPTY.equals(contexts.get(held.name())))
                .toList();
    }

    private List<StoreList.Held> stores() {
        return list != null
                ? list.stores()
                : contexts.keySet().stream()
                        .map(name -> new StoreList.Held(name, 0))
                        .toList();
    }
}
