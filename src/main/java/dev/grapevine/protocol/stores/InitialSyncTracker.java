package dev.grapevine.protocol.stores;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.Filling.Stage;
import dev.grapevine.protocol.step.PeerSearch;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the initial sync, and decides when this member has the data that the others held when it joined.
 *
 * <p>The member is ready when it has applied everything that one ready peer had. If no peer is ready, as when all
 * members start at the same time, it must have applied what each linked peer had. A peer of version 0.1.0 sends no list
 * of its stores. It counts as not ready, and its digests count as complete one second after the last one.
 *
 * <p>Without a ready peer, the cluster may be behind an unreached address. The node therefore waits for a grace period,
 * and for as long as it or a linked peer is refused. A member with a new directory also waits for the expected members
 * that may have the stored state.
 *
 * <p>Data that a peer announced is still awaited after its link has closed, because the peer may only be paused. A
 * member that was ready before it linked replaces such a peer; one that became ready later may lack the same data. A
 * member without a ready peer also waits for the peers that are behind in this way, or are syncing from a ready one.
 *
 * <p>Readiness lets a deploy stop the next member, so a member that has the data briefly waits for its vote.
 */
final class InitialSyncTracker {

    private static final long QUIET_NANOS = 1_000_000_000L;
    private static final Duration VOTE_WAIT = Duration.ofSeconds(2);

    /** The local state of the stores. */
    interface LocalState {
        /** Returns whether all operations of a context were applied. */
        boolean hasApplied(String store, CausalContext context);

        /** Returns the number of entries received. */
        long entries(String store);
    }

    private final AntiEntropySettings settings;
    private final LocalState stores;
    private final TreeMap<Origin, Peer> peers = new TreeMap<>();

    /** The peers whose links closed before their data had arrived. */
    private final TreeMap<Origin, Peer> lost = new TreeMap<>();

    /** The peer whose stores this member waits for: the first one that was ready. */
    private @Nullable Origin reference;

    private Filling filling = Filling.SEEKING;
    private long timeoutFrom;
    private long graceFrom;
    private boolean inGracePeriod;
    private boolean joined;
    private boolean ownDialsRefused;
    private boolean sawRefusal;
    private boolean behind;
    private int awaited;
    private boolean lacksVote;
    private boolean hasData;
    private long hasDataFrom;

    /** The data that a linked peer held when its link opened. */
    private static final class Peer {
        /** The first context that it reported for each store, so that later writes do not delay readiness. */
        private final Map<String, CausalContext> contexts = new TreeMap<>();

        private @Nullable StoreList list;
        private long lastDigestAt;
        private boolean wasReady;
        private boolean hasEnded;

        private Peer(long now) {
            lastDigestAt = now;
        }
    }

    InitialSyncTracker(AntiEntropySettings settings, LocalState stores) {
        this.settings = settings;
        this.stores = stores;
    }

    Filling filling() {
        return filling;
    }

    /** Returns whether this member has joined and is not ready yet. */
    boolean isInProgress() {
        return joined && !filling.isReady();
    }

    boolean lacksReadyPeer() {
        return isInProgress() && reference == null;
    }

    boolean joinsRunningCluster() {
        return isInProgress() && reference != null && Objects.requireNonNull(peers.get(reference)).wasReady;
    }

    boolean isInGracePeriod() {
        return inGracePeriod;
    }

    /**
     * Returns whether refusals of its own dials keep this node unready. Those of peers are not passed on, or nodes
     * would wait for each other forever.
     */
    boolean isRefused() {
        return ownDialsRefused;
    }

    /** Returns whether this member knows of data that it lacks. Like a refusal, a peer's report is not passed on. */
    boolean isBehind() {
        return behind;
    }

    boolean hasReadyPeer() {
        return reference != null;
    }

    /** Sets the number of further members to sync with, and whether this member has yet to gain its vote. */
    void await(int members, boolean vote) {
        awaited = members;
        lacksVote = vote;
    }

    /** Returns whether this member is ready, or only waits for its vote. */
    boolean hasData() {
        return hasData || filling.isReady();
    }

    /** Returns for how many members this one is still waiting after the grace period. */
    int awaitedMembers() {
        return joined && !hasData() && !inGracePeriod ? awaited : 0;
    }

    void join(Time now) {
        joined = true;
        timeoutFrom = now.nanos();
        graceFrom = now.nanos();
    }

    void linkUp(Origin peer, Time now) {
        if (!filling.isReady()) {
            peers.put(peer, new Peer(now.nanos()));
        }
    }

    void linkDown(Origin origin, Time now) {
        graceFrom = now.nanos();
        Peer peer = peers.remove(origin);
        if (peer != null && peer.list != null && (reference == null || origin.equals(reference))) {
            lost.put(origin, peer);
        }
        if (origin.equals(reference)) {
            reference = null;
            peers.forEach(this::refer);
        }
    }

    /** Records that a member has left, and will not return with its data. */
    void left(Origin member) {
        Peer peer = peers.getOrDefault(member, lost.get(member));
        if (peer != null) {
            peer.hasEnded = true;
        }
    }

    void list(Origin from, StoreList list) {
        Peer peer = peers.get(from);
        if (peer != null) {
            peer.wasReady |= peer.list == null && list.ready();
            peer.list = list;
            lost.remove(from);
            refer(from, peer);
        }
    }

    private void refer(Origin origin, Peer peer) {
        if (reference == null && peer.list != null && peer.list.ready()) {
            reference = origin;
        }
    }

    /** Records a peer's digest of a store. */
    void digest(Origin from, String store, CausalContext context, Time now) {
        Peer peer = peers.get(from);
        boolean counts = reference == null || from.equals(reference) || (peer != null && peer.list == null);
        if (peer != null && counts && peer.contexts.putIfAbsent(store, context) == null) {
            peer.lastDigestAt = now.nanos();
        }
    }

    /**
     * Re-evaluates the progress of the initial sync.
     *
     * @param search the progress of peer discovery
     * @param knowsAllOf tests whether all members and stores that a peer knows are known locally
     * @param now the current time
     * @param ask called with a peer and a store whose digest is overdue
     * @return whether the progress has changed
     */
    boolean evaluate(PeerSearch search, Predicate<Origin> knowsAllOf, Time now, BiConsumer<Origin, String> ask) {
        if (!joined || filling.isReady()) {
            return false;
        }
        Filling before = filling;
        if (!hasData) {
            filling = evaluateData(search, knowsAllOf, now, ask);
            hasData = filling.equals(Filling.FILLED);
            hasDataFrom = now.nanos();
        }
        if (hasData) {
            filling = lacksVote && !hasPassed(VOTE_WAIT, hasDataFrom, now) ? before : Filling.FILLED;
        }
        if (filling.isReady()) {
            peers.clear();
            lost.clear();
        }
        behind = !hasData() && (reference != null || !lost.isEmpty());
        return !filling.equals(before);
    }

    private Filling evaluateData(
            PeerSearch search, Predicate<Origin> knowsAllOf, Time now, BiConsumer<Origin, String> ask) {
        List<String> refusals = reference == null && !settings.readyWhenRefused() ? refusals(search) : List.of();
        boolean refused = !refusals.isEmpty();
        ownDialsRefused = refused && !search.refusals().isEmpty();
        sawRefusal |= refused;
        if (refused || search.pending()) {
            graceFrom = now.nanos(); // a slow first attempt must not use up the time for retries
        }
        boolean awaitsRetry = search.cached() && !settings.readyGracePeriod().isZero();
        inGracePeriod = reference == null
                && !refused
                && (search.incomplete() || sawRefusal) // a peer that was just accepted has yet to introduce its cluster
                && (awaitsRetry || !hasPassed(settings.readyGracePeriod(), graceFrom, now));
        if (refused || (reference == null && search.inconclusive())) {
            timeoutFrom = now.nanos(); // once it is accepted or has its seeds, the node still needs time to sync
        }
        if (refused) {
            return new Filling(Stage.SEEKING, refusals, 0, 0);
        }
        return progress(inGracePeriod || (reference == null && search.pending()), knowsAllOf, now, ask);
    }

    /** Returns this node's own refusals or, if there are none, the peers that report one. */
    private List<String> refusals(PeerSearch search) {
        Stream<String> refusals = search.refusals().isEmpty()
                ? peers.entrySet().stream()
                        .filter(peer -> peer.getValue().list != null
                                && peer.getValue().list.refused())
                        .map(peer -> "Peer " + peer.getKey() + " is refused by the cluster; see its log")
                : search.refusals().stream();
        return refusals.limit(Filling.MAX_MISSING).toList();
    }

    private Filling progress(
            boolean searching, Predicate<Origin> knowsAllOf, Time now, BiConsumer<Origin, String> ask) {
        Progress progress = new Progress();
        peers.forEach((origin, peer) -> {
            if (reference == null || origin.equals(reference)) {
                evaluate(origin, peer, progress, now, ask);
            }
        });
        if (awaited > 0) {
            progress.missing.add(awaited + " more of the expected members, which may have the stored state");
        }
        boolean onlyLost = progress.missing.isEmpty() && !searching;
        if (joinsRunningCluster()) {
            lost.clear();
        }
        lost.values().removeIf(peer -> hasDelivered(peer, progress));
        lost.forEach((origin, peer) -> peer.hasEnded |= hasRestarted(origin));
        if (reference == null) {
            peers.forEach((origin, peer) -> {
                if (peer.list != null && peer.list.behind()) {
                    progress.missing.add("the data that " + origin + " is waiting for");
                }
            });
        }
        if (progress.missing.isEmpty() && !searching) {
            Origin source = reference != null || peers.isEmpty() ? reference : peers.firstKey();
            if (source == null || knowsAllOf.test(source)) {
                return Filling.FILLED;
            }
            progress.missing.add("the members and stores of " + source);
        }
        boolean hopeless = onlyLost && !lost.isEmpty() && lost.values().stream().allMatch(peer -> peer.hasEnded);
        if (hopeless || hasPassed(settings.readyTimeout(), timeoutFrom, now)) {
            return progress.filling(Stage.TIMED_OUT);
        }
        return progress.filling(peers.isEmpty() && lost.isEmpty() && awaited == 0 ? Stage.SEEKING : Stage.FILLING);
    }

    /** A later run has all that is left of an earlier one's data. */
    private boolean hasRestarted(Origin origin) {
        return peers.keySet().stream().anyMatch(run -> run.id().equals(origin.id()) && run.epoch() > origin.epoch());
    }

    /** Adds what a lost peer still owes. Without its digest of a store, only the number of entries is known. */
    private boolean hasDelivered(Peer peer, Progress progress) {
        boolean delivered = true;
        for (StoreList.Held held : Objects.requireNonNull(peer.list).stores()) {
            CausalContext context = peer.contexts.get(held.name());
            boolean arrived = context != null
                    ? stores.hasApplied(held.name(), context)
                    : reference != null || stores.entries(held.name()) >= held.entries();
            if (!arrived) {
                progress.add(held.name(), stores.entries(held.name()), held.entries());
                delivered = false;
            }
        }
        return delivered;
    }

    private static boolean hasPassed(Duration period, long from, Time now) {
        return Duration.ofNanos(now.nanos() - from).compareTo(period) >= 0;
    }

    private void evaluate(Origin origin, Peer peer, Progress progress, Time now, BiConsumer<Origin, String> ask) {
        boolean quiet = now.nanos() - peer.lastDigestAt >= QUIET_NANOS;
        if (peer.list == null) {
            if (!quiet) {
                progress.missing.add("the stores of " + origin);
            }
            peer.contexts.keySet().forEach(store -> evaluate(peer, store, 0, progress));
            return;
        }
        for (StoreList.Held held : peer.list.stores()) {
            evaluate(peer, held.name(), held.entries(), progress);
            if (quiet && !peer.contexts.containsKey(held.name())) {
                ask.accept(origin, held.name());
                peer.lastDigestAt = now.nanos();
            }
        }
    }

    private void evaluate(Peer peer, String store, long expected, Progress progress) {
        CausalContext context = peer.contexts.get(store);
        if (context != null && stores.hasApplied(store, context)) {
            peer.contexts.put(store, CausalContext.EMPTY); // applied operations stay applied, so skip further checks
        } else {
            progress.add(store, stores.entries(store), expected);
        }
    }

    /** The missing data, summed over all stores. */
    private static final class Progress {
        private final Set<String> missing = new LinkedHashSet<>();
        private final Set<String> counted = new HashSet<>();
        private long entries;
        private long expected;

        /** Adds a store, which counts once however many peers have it. */
        void add(String store, long received, long held) {
            if (counted.add(store)) {
                missing.add(TypedValue.name(store));
                entries += received;
                expected += held;
            }
        }

        Filling filling(Stage stage) {
            List<String> named = missing.stream().limit(Filling.MAX_MISSING).toList();
            return new Filling(stage, named, entries, expected);
        }
    }
}
