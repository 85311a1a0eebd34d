package dev.grapevine.protocol.stores.readiness;

import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.ACCEPTED;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.COMPLETE_SOURCE;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.DATA;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.GRACE_PERIOD;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.LOST_SOURCE;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.MEMBERS;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.SEEDS;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.SEED_ANSWER;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.STARTED;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.STORED_STATE;
import static dev.grapevine.protocol.stores.readiness.ReadinessCondition.VOTE;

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
import java.util.Collections;
import java.util.EnumSet;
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
 * Evaluates the {@link ReadinessCondition}s, which decide when this member has the data that the others held when it
 * joined: that of one complete peer or, if there is none, that of every peer that it has had a link to.
 *
 * <p>A member that times out is ready but incomplete, as are those that sync from it. It completes if the data arrives
 * within {@link #INCOMPLETE_FOR}. After that the data counts as lost, or every later deploy would inherit the mark.
 */
final class InitialSyncTracker {

    static final Duration INCOMPLETE_FOR = Duration.ofHours(1);
    private static final Duration VOTE_WAIT = Duration.ofSeconds(2);
    private static final Duration SEED_DIAL_WAIT = Duration.ofSeconds(5);

    /** The local state of the stores. */
    interface LocalState {
        /** Returns whether all operations of a context were applied. */
        boolean hasApplied(String store, CausalContext context);

        /** Returns the number of entries received. */
        long entries(String store);
    }

    /**
     * What the other protocols contribute to an evaluation.
     *
     * @param knowsAllOf tests whether all members and stores that a peer knows are known locally
     * @param awaited the number of further members that may have the stored state
     * @param members the number of present members, including this one
     */
    record Cluster(PeerSearch search, Predicate<Origin> knowsAllOf, int awaited, boolean lacksVote, int members) {}

    /** The flags of this member's {@link StoreList}. Those of peers are not passed on, or all would wait for each other. */
    record Flags(boolean refused, boolean behind) {}

    private final AntiEntropySettings settings;
    private final LocalState stores;
    private final TreeMap<Origin, SyncSource> peers = new TreeMap<>();

    /** The peers whose links closed before their data had arrived. */
    private final TreeMap<Origin, SyncSource> lost = new TreeMap<>();

    /** The only peer whose stores this member waits for: the first one that was complete. */
    private @Nullable SyncSource reference;

    private Set<ReadinessCondition> unmet = EnumSet.of(STARTED);
    private Filling filling = Filling.SEEKING;
    private Flags flags = new Flags(false, false);
    private boolean sawRefusal;
    private List<String> silentSeeds = List.of();
    private int possiblePeers;
    private int expectedMembers;
    private long searchFrom;
    private long timeoutFrom;
    private long graceFrom;
    private long voteFrom;
    private long incompleteUntil;

    InitialSyncTracker(AntiEntropySettings settings, LocalState stores) {
        this.settings = settings;
        this.stores = stores;
    }

    Filling filling() {
        return filling;
    }

    Set<ReadinessCondition> unmet() {
        return unmet;
    }

    List<String> silentSeeds() {
        return silentSeeds;
    }

    Flags flags() {
        return flags;
    }

    /** Returns whether this member has joined and is not ready yet. */
    boolean isInProgress() {
        return !unmet.contains(STARTED) && !filling.isReady();
    }

    boolean hasReadyPeer() {
        return reference != null || peers.values().stream().anyMatch(SyncSource::isReady);
    }

    /** Returns the peers from which this member has yet to hear. Only a link tells it that they no longer lack data. */
    List<Origin> awaitedPeers() {
        Stream<SyncSource> linked =
                sources().filter(peer -> peer.lacksData || peer.list == null || peer.equals(reference));
        return Stream.concat(linked, lost.values().stream())
                .map(peer -> peer.origin)
                .toList();
    }

    boolean joinsRunningCluster() {
        return isInProgress() && sources().anyMatch(peer -> peer.wasReady);
    }

    /** Returns whether this member is ready, or only waits for its vote. */
    boolean hasData() {
        return filling.isReady() || unmet.contains(VOTE);
    }

    /** Returns for how much longer this member counts as ready but incomplete, or 0. */
    long incompleteMillis(Time now) {
        return filling.stage() == Stage.TIMED_OUT ? Math.max(0, incompleteUntil - now.nanos()) / 1_000_000 : 0;
    }

    private boolean isTracking(Time now) {
        return !filling.isReady() || incompleteMillis(now) > 0;
    }

    void join(int possiblePeers, int expectedMembers, Time now) {
        this.possiblePeers = possiblePeers;
        this.expectedMembers = expectedMembers;
        searchFrom = now.nanos();
        unmet = EnumSet.noneOf(ReadinessCondition.class);
        timeoutFrom = now.nanos();
        graceFrom = now.nanos();
    }

    long dialWaitNanos() {
        return possiblePeers == 0
                ? 0
                : Collections.min(List.of(SEED_DIAL_WAIT, settings.readyGracePeriod(), settings.readyTimeout()))
                        .toNanos();
    }

    void linkUp(Origin origin, Time now) {
        if (isTracking(now)) {
            peers.putIfAbsent(origin, new SyncSource(origin, now)); // a replaced link keeps its source
        }
    }

    void linkDown(Origin origin, Time now) {
        SyncSource peer = peers.remove(origin);
        if (peer == null || !peer.hasLeftWithoutCluster()) {
            graceFrom = now.nanos();
        }
        if (peer != null && (reference == null || peer.equals(reference))) {
            lost.putIfAbsent(origin, peer);
            reference = peers.values().stream()
                    .filter(SyncSource::isComplete)
                    .findFirst()
                    .orElse(null);
        }
    }

    /** Records that a member has left, and will not return with its data. */
    void left(Origin member) {
        Stream.of(peers.get(member), lost.get(member)).filter(Objects::nonNull).forEach(peer -> peer.hasEnded = true);
    }

    void list(Origin from, StoreList list, Time now) {
        SyncSource peer = peers.get(from);
        if (peer != null) {
            SyncSource earlier = Objects.requireNonNullElse(lost.remove(from), peer);
            // What a peer first reports after this member's timeout may be this member's own mark.
            peer.lacksData = list.lacksData() && (!filling.isReady() || earlier.lacksData);
            peer.hasEnded |= earlier.hasEnded;
            peer.listed(list, now);
            reference = reference == null && peer.isComplete() ? peer : reference;
        }
    }

    /** Records a peer's digest of a store. */
    void digest(Origin from, String store, CausalContext context, Time now) {
        SyncSource peer = peers.get(from);
        if (peer != null && mayBeSource(peer)) {
            peer.digest(store, context, now);
            // A peer with the writes of one that never listed its stores replaces it, as after a restart from storage.
            lost.values()
                    .removeIf(other -> other.list == null
                            && context.runs().get(other.origin) > 0
                            && !stores.hasApplied(store, context));
        }
    }

    private boolean mayBeSource(SyncSource peer) {
        return reference == null || peer.equals(reference) || peer.list == null;
    }

    /**
     * Re-evaluates the conditions, and returns whether they or the progress have changed.
     *
     * @param ask called with a peer and a store whose digest is overdue
     */
    boolean evaluate(Cluster cluster, Time now, BiConsumer<Origin, String> ask) {
        if (unmet.contains(STARTED) || !isTracking(now)) {
            return false;
        }
        Progress progress = new Progress();
        if (!unmet.contains(VOTE)) {
            voteFrom = now.nanos();
            if (!filling.isReady()) {
                checkSearch(cluster.search, progress, now);
                checkSilence(cluster, progress, now);
            }
            if (!progress.unmet.contains(ACCEPTED)) {
                sources().forEach(peer -> peer.askForOverdueDigests(now, ask));
                checkData(cluster, progress, now);
            }
        }
        if (filling.isReady() && !progress.unmet.isEmpty()) {
            return false;
        }
        boolean awaitsVote = progress.unmet.isEmpty()
                && !filling.isReady()
                && cluster.lacksVote
                && !hasPassed(VOTE_WAIT, voteFrom, now);
        if (awaitsVote) {
            progress.unmet.add(VOTE);
        }
        Filling next = progress.filling(stage(progress.unmet, now));
        boolean changed =
                !next.equals(filling) || !progress.unmet.equals(unmet) || !progress.silent.equals(silentSeeds);
        silentSeeds = progress.silent;
        filling = next;
        unmet = progress.unmet;
        boolean behind = hasReadyPeer()
                || cluster.search.inconclusive()
                || !lost.isEmpty()
                || (unmet.contains(DATA) && sources().anyMatch(peer -> peer.list == null && peer.isQuiet(now)));
        flags = new Flags(unmet.contains(ACCEPTED) && !cluster.search.refusals().isEmpty(), behind && !hasData());
        if (unmet.isEmpty()) {
            peers.clear();
            lost.clear();
        } else if (filling.isReady()) {
            markIncomplete(now);
        }
        return changed;
    }

    private void checkSearch(PeerSearch search, Progress progress, Time now) {
        boolean isFirst = !hasReadyPeer();
        if (isFirst && !settings.readyWhenRefused()) {
            refusals(search).forEach(refusal -> progress.add(ACCEPTED, refusal));
        }
        boolean refused = progress.unmet.contains(ACCEPTED);
        sawRefusal |= refused;
        if (refused || search.pending()) {
            graceFrom = now.nanos(); // a slow first attempt must not use up the time for retries
        }
        boolean postponesTimeout = refused || (isFirst && search.inconclusive());
        if (postponesTimeout) {
            timeoutFrom = now.nanos(); // once it is accepted or has its seeds, the node still needs time to sync
            searchFrom = now.nanos();
        }
        boolean awaitsSeeds = !refused && reference == null && search.pending() && (isFirst || !search.inconclusive());
        if (awaitsSeeds) {
            progress.unmet.add(SEEDS);
        }
        boolean awaitsRetry = search.cached() && !settings.readyGracePeriod().isZero();
        // A peer that was just accepted has yet to introduce its cluster.
        boolean retries = (search.incomplete() || sawRefusal)
                && (awaitsRetry || !hasPassed(settings.readyGracePeriod(), graceFrom, now));
        // If all seeds have restarted, the data is with members that they cannot find, and that keep dialling them.
        boolean awaitsDial = peers.size() < possiblePeers
                && (peers.isEmpty() || !hasPassed(SEED_DIAL_WAIT, searchFrom, now))
                && !hasPassed(settings.readyGracePeriod(), searchFrom, now)
                && !hasPassed(settings.readyTimeout(), searchFrom, now);
        boolean isInGracePeriod = isFirst && !refused && (retries || awaitsDial);
        if (isInGracePeriod) {
            progress.unmet.add(GRACE_PERIOD);
        }
    }

    /** A majority of new members is a first start or a restart of all, whose names may still list the old ones. */
    private void checkSilence(Cluster cluster, Progress progress, Time now) {
        boolean hasMajority = expectedMembers > 1 && cluster.members > expectedMembers / 2;
        if (cluster.search.silent().isEmpty()
                || hasReadyPeer()
                || hasMajority
                || settings.readyGracePeriod().isZero()) {
            return;
        }
        progress.unmet.add(SEED_ANSWER);
        progress.silent =
                cluster.search.silent().stream().limit(Filling.MAX_MISSING).toList();
        if (expectedMembers > 1) {
            timeoutFrom = now.nanos();
        }
    }

    /** Returns this node's own refusals or, if there are none, the peers that report one. */
    private Stream<String> refusals(PeerSearch search) {
        return search.refusals().isEmpty()
                ? sources()
                        .filter(peer -> peer.list != null && peer.list.refused())
                        .map(peer -> "Peer " + peer.origin + " is refused by the cluster; see its log")
                : search.refusals().stream();
    }

    private void checkData(Cluster cluster, Progress progress, Time now) {
        sources().forEach(peer -> {
            // A missing list is not awaited once the peer is quiet, and its members and stores are known.
            boolean awaitsList = peer.list == null && !(peer.isQuiet(now) && cluster.knowsAllOf.test(peer.origin));
            if (awaitsList) {
                progress.add(DATA, "the stores of " + peer.origin);
            }
            peer.owed(stores).forEach(held -> progress.add(DATA, held));
        });
        if (cluster.awaited > 0) {
            progress.add(
                    STORED_STATE, cluster.awaited + " more of the expected members, which may have the stored state");
        }
        // A peer that became ready after it linked may lack the same data as this member.
        lost.values().removeIf(peer -> (reference != null && reference.wasReady) || hasDelivered(peer, progress));
        if (progress.unmet.isEmpty()) {
            sources()
                    .limit(1)
                    .filter(peer -> !cluster.knowsAllOf.test(peer.origin))
                    .forEach(peer -> progress.add(MEMBERS, "the members and stores of " + peer.origin));
        }
        lacking().forEach(peer -> progress.add(COMPLETE_SOURCE, "the data that " + peer.origin + " is waiting for"));
    }

    /** Adds what a lost peer still owes. Without its digest of a store, only the number of entries is known. */
    private boolean hasDelivered(SyncSource peer, Progress progress) {
        peer.hasEnded |= peers.keySet().stream()
                .anyMatch(run -> run.id().equals(peer.origin.id()) && run.epoch() > peer.origin.epoch());
        List<StoreList.Held> owed = peer.owed(stores).stream()
                .filter(held -> peer.hasDigest(held.name())
                        || (reference == null && stores.entries(held.name()) < held.entries()))
                .toList();
        owed.forEach(held -> progress.add(LOST_SOURCE, held));
        if (peer.list == null && reference == null) {
            progress.add(LOST_SOURCE, "the stores of " + peer.origin);
        }
        return owed.isEmpty() && (reference != null || (peer.list != null && !peer.lacksData));
    }

    private Stage stage(Set<ReadinessCondition> conditions, Time now) {
        if (conditions.isEmpty()) {
            return Stage.FILLED;
        } else if (conditions.contains(ACCEPTED)) {
            return Stage.SEEKING;
        } else if (givesUp(conditions, now)) {
            return Stage.TIMED_OUT;
        }
        return peers.isEmpty() && lost.isEmpty() && !conditions.contains(STORED_STATE) ? Stage.SEEKING : Stage.FILLING;
    }

    private boolean givesUp(Set<ReadinessCondition> conditions, Time now) {
        return !conditions.contains(VOTE)
                && (isHopeless(conditions) || hasPassed(settings.readyTimeout(), timeoutFrom, now));
    }

    /** Returns whether all that is missing is with peers that have ended, or was already awaited in vain by another. */
    private boolean isHopeless(Set<ReadinessCondition> conditions) {
        boolean haveEnded = !lost.isEmpty() && lost.values().stream().allMatch(peer -> peer.hasEnded);
        return EnumSet.of(LOST_SOURCE, COMPLETE_SOURCE).containsAll(conditions)
                && (haveEnded || (!conditions.contains(LOST_SOURCE) && lacking().anyMatch(SyncSource::isReady)));
    }

    /** An inherited mark keeps its expiry. Members that lost a source themselves do not also wait for each other. */
    private void markIncomplete(Time now) {
        boolean knowsOfData =
                !EnumSet.of(SEEDS, SEED_ANSWER, GRACE_PERIOD, STORED_STATE).containsAll(unmet);
        long own = knowsOfData ? INCOMPLETE_FOR.toNanos() : 0;
        long inherited = lacking()
                .filter(SyncSource::isReady)
                .mapToLong(peer -> peer.incompleteUntil - now.nanos())
                .max()
                .orElse(own);
        incompleteUntil = now.nanos() + (unmet.equals(Set.of(COMPLETE_SOURCE)) ? inherited : own);
        if (unmet.contains(LOST_SOURCE)) {
            peers.values().forEach(peer -> peer.lacksData = false);
        }
    }

    private Stream<SyncSource> sources() {
        return reference == null ? peers.values().stream() : Stream.of(reference);
    }

    private Stream<SyncSource> lacking() {
        return Stream.concat(sources(), lost.values().stream()).filter(peer -> peer.lacksData);
    }

    private static boolean hasPassed(Duration period, long from, Time now) {
        return Duration.ofNanos(now.nanos() - from).compareTo(period) >= 0;
    }

    /** The unmet conditions of one evaluation, and what they lack. */
    private final class Progress {
        private final Set<ReadinessCondition> unmet = EnumSet.noneOf(ReadinessCondition.class);
        private final Set<String> missing = new LinkedHashSet<>();
        private List<String> silent = List.of();

        /** The size of each missing store, which counts once however many peers have it. */
        private final Map<String, Long> sizes = new TreeMap<>();

        void add(ReadinessCondition condition, String description) {
            unmet.add(condition);
            missing.add(description);
        }

        void add(ReadinessCondition condition, StoreList.Held store) {
            add(condition, TypedValue.name(store.name()));
            sizes.putIfAbsent(store.name(), store.entries());
        }

        Filling filling(Stage stage) {
            return new Filling(
                    stage,
                    missing.stream().limit(Filling.MAX_MISSING).toList(),
                    sizes.keySet().stream().mapToLong(stores::entries).sum(),
                    sizes.values().stream().mapToLong(Long::longValue).sum());
        }
    }
}
