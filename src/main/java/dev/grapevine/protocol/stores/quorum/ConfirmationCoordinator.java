package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Invariants;
import dev.grapevine.internal.Trait;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.AntiEntropyFrame.AppliedQuery;
import dev.grapevine.protocol.frame.Durability;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effect.Confirmed.Verdict;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.FrameValidator;
import dev.grapevine.protocol.stores.LinkDemand;
import dev.grapevine.protocol.stores.StoreReader;
import dev.grapevine.protocol.stores.StoreRegistry;
import dev.grapevine.protocol.stores.quorum.PendingCall.Progress;
import dev.grapevine.protocol.stores.replica.Journal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the calls that wait for other members, such as quorum reads and writes.
 *
 * <p>A confirmed write has two phases, as in Attiya, Bar-Noy and Dolev (1995). It catches up with its replicas, so that
 * it supersedes every earlier confirmed write regardless of timestamps. Then it writes, and waits until the replicas
 * have applied all that this member had. Both phases ask peers for their causal context; concurrent calls share one
 * query per peer and store.
 *
 * <p>Replicas confirm the whole context because a removal that finds nothing relies on another removal, which must
 * reach them too. After 200 ms, a majority suffices for the first phase.
 *
 * <p>A write is applied without catching up after half its time limit, before a later local write of its key, and at
 * shutdown. Unconfirmed writes thus take effect, in local order. The call fails if catching up then brings another
 * write of the key.
 *
 * <p>Members that sync on request count for the second phase only with their disks. That includes this one, whose disk
 * a further peer's can replace. Such queries are shared apart from the others, which wait for no disk.
 *
 * <p>A frame advances the calls of its map, and a tick advances all. A call needs no tick before an answer is overdue.
 */
public final class ConfirmationCoordinator {

    private static final long RETRY_NANOS = 200_000_000L;

    /**
     * Operations that a peer lacks are usually in flight, so it is polled this many times before backoff and repair
     * begin.
     */
    private static final int QUICK_ANSWERS = 3;

    private static final int FEW_CALLS = 16;
    private static final long CHECK_NANOS_PER_CALL = 5_000;

    /** Peers repeat their queries, so answers beyond this many can be dropped while the disk hangs. */
    private static final int MAX_HELD_ANSWERS = 4096;

    /** An answer that waits until what it reports is on disk. */
    private record HeldAnswer(long position, Origin to, Applied answer, long since) {}

    /** The calls on one store and its twin, in order. */
    private static final class Group {
        final List<PendingCall> calls = new ArrayList<>();
        long checkedAt;

        /** The view of a pending renewal of the read lease, or 0. Calls share their queries, so each query carries it. */
        long view;
    }

    private record Place(Origin peer, String store, boolean needsDisk) {}

    private record Query(long number, long sentAt) {}

    private record Slot(String store, Bytes key) {}

    private final Origin self;
    private final MapLeases leases;
    private final LinkDemand demand;
    private final PeerView peers;
    private final StoreRegistry stores;
    private final Collection<Origin> links;
    private final VoterTracker tracker;
    private final Map<String, Group> groups = new LinkedHashMap<>();
    private final Map<Place, Query> inFlight = new HashMap<>();

    /** Writes in their first phase, in call order for each key. */
    private final Map<Slot, ArrayDeque<PendingCall>> unwritten = new HashMap<>();

    private final ArrayDeque<HeldAnswer> held = new ArrayDeque<>();

    private long lastQuery;
    private boolean writing;

    /** When a tick is needed, if at all. It outlasts its call, so that a series of calls sets the timer only once. */
    private @Nullable Long dueAt;

    ConfirmationCoordinator(
            Origin self, StoreRegistry stores, LinkDemand demand, ClusterView cluster, VoterTracker tracker) {
        this.self = self;
        this.stores = stores;
        this.links = cluster.peers().reachable();
        this.leases = new MapLeases(self, cluster, demand, tracker);
        this.demand = demand;
        this.peers = cluster.peers();
        this.tracker = tracker;
    }

    long untilTick(Time now) {
        assert Invariants.UNCHECKED || dueAt != null || groups.isEmpty() : "a pending call has no deadline";
        return dueAt == null ? Long.MAX_VALUE : Math.max(0, dueAt - now.nanos());
    }

    private void tickBy(long deadline) {
        if (dueAt == null || deadline - dueAt < 0) {
            dueAt = deadline;
        }
    }

    /** Returns whether a time is still ahead, and then plans a tick for it. */
    private boolean waitsUntil(long time, Time now) {
        boolean isAhead = time - now.nanos() > 0;
        if (isAhead) {
            tickBy(time);
        }
        return isAhead;
    }

    /** Has the next tick advance the pending calls, after a change of members, links or votes. */
    public void checkSoon() {
        groups.forEach((map, group) -> tickBy(group.checkedAt));
    }

    /** Starts to wait for other members. The outcome is an {@link Effect.Confirmed}. */
    public void begin(Confirm wanted, Time now, Effects out) {
        begin(wanted, null, null, now, out);
    }

    /** Starts a confirmed write. {@code write} applies it, and is run exactly once, in this step or a later one. */
    public void begin(Input.ConfirmedWrite call, Runnable write, Time now, Effects out) {
        begin(call.wanted(), call.key(), write, now, out);
    }

    private void begin(Confirm wanted, @Nullable Bytes key, @Nullable Runnable write, Time now, Effects out) {
        // Only jobs and leases confirm earlier writes, and their stores have no twin.
        boolean isOfMap = key != null
                || switch (wanted.what()) {
                    case APPLIED, WRITTEN, WRITTEN_THEN_READ -> false;
                    default -> true;
                };
        String twin = isOfMap ? stores.twin(wanted.store()) : null;
        PendingCall call = new PendingCall(wanted, twin, now.nanos(), lastQuery, key);
        call.includeTwinIf(stores::isWritten);
        call.useCensus(tracker.censusHash(), lastQuery);
        if (key != null) {
            call.write = write;
            unwritten
                    .computeIfAbsent(new Slot(wanted.store(), key), slot -> new ArrayDeque<>(1))
                    .add(call);
        } else if (wanted.what() == Confirm.What.LATEST) {
            call.renewal = leases.lease.renew(TypedValue.name(wanted.store()), leases.peers(), now.nanos());
        } else if (wanted.what() != Confirm.What.CAUGHT_UP) {
            call.requireState(stores);
        }
        if (wanted.what() == Confirm.What.VISIBLE || wanted.what() == Confirm.What.VISIBLE_AND_CAUGHT_UP) {
            call.ordered = wanted.what() == Confirm.What.VISIBLE; // it then has no read phase
            call.visibility = leases.lease.write(TypedValue.name(wanted.store()), peers::hasLeft, now.nanos());
            ask(call, now, out); // even if no peer is awaited, since a prompt answer makes one responsive again
        }
        if (!advance(call, leasePeers(List.of(call)), now, out)) {
            Group group = groups.computeIfAbsent(TypedValue.name(wanted.store()), map -> new Group());
            group.checkedAt = group.calls.isEmpty() ? now.nanos() : group.checkedAt;
            group.calls.add(call);
            if (call.renewal != null) {
                group.view = leases.view();
            }
            ask(call, now, out);
        }
    }

    /** Applies the pending writes of a key before a later local write of it. */
    public void beforeWrite(String store, Bytes key) {
        ArrayDeque<PendingCall> earlier = writing || unwritten.isEmpty() ? null : unwritten.get(new Slot(store, key));
        if (earlier != null) {
            write(earlier.getLast());
        }
    }

    /** Applies all pending writes, so that they are handed over. */
    public void flush() {
        groups.forEach((map, group) -> group.calls.forEach(this::write));
    }

    private void write(PendingCall call) {
        if (call.key == null || call.write == null) {
            return;
        }
        Slot slot = new Slot(call.wanted.store(), call.key);
        ArrayDeque<PendingCall> queue = Objects.requireNonNull(unwritten.get(slot));
        writing = true;
        while (call.write != null) {
            PendingCall next = queue.remove();
            Objects.requireNonNull(next.write).run();
            next.write = null;
            next.requireState(stores);
        }
        writing = false;
        if (queue.isEmpty()) {
            unwritten.remove(slot);
        }
    }

    /**
     * Answers a peer's query with the store's context. If a disk that every answer waits for has failed, queries about leases
     * are answered from memory and without a vote, so that those under {@code all()} continue on the other members. Leavers
     * count each other's answers as votes, so they wait for the disk.
     */
    public void answer(Origin from, AppliedQuery query, Time now, Effects out) {
        Journal journal = stores.journal();
        long position = stores.confirmablePosition(query.store());
        boolean isConfirmable = journal.isConfirmable(position);
        boolean isFromMemory = !isConfirmable
                && !journal.isWorking()
                && !tracker.hasLeft()
                && Trait.CONFIRMS_WITHOUT_DISK.appliesToStore(TypedValue.name(query.store()));
        Applied answer = new Applied(
                query.store(),
                query.number(),
                stores.context(query.store()),
                isFromMemory || !tracker.votesFor(query.census()),
                tracker.isSlotVacant(from),
                !stores.isWritten(TypedValue.twin(query.store())),
                leases.grant(from, query, now),
                journal.durability(position));
        boolean needsSync = query.needsDisk() && answer.durability() == Durability.UNSYNCED;
        // An early answer lets the caller tell a disk that hangs from a member that is silent.
        boolean isDiskLate = !held.isEmpty() && now.nanos() - held.element().since >= RETRY_NANOS / 2;
        if (needsSync ? isDiskLate : isConfirmable || isFromMemory) {
            out.add(new Effect.Send(from, Lane.DATA, answer));
        }
        if ((needsSync || !(isConfirmable || isFromMemory)) && held.size() < MAX_HELD_ANSWERS) {
            journal.requestSync(position);
            held.add(new HeldAnswer(position, from, answer, now.nanos()));
        }
    }

    /** Records that the journal is on disk up to a position. */
    public void synced(long position, Time now, Effects out) {
        stores.journal().synced(position);
        diskAnswered(now, out);
    }

    /** Records that the disk has failed or recovered. */
    public void storageChanged(boolean isWorking, Time now, Effects out) {
        stores.journal().setWorking(isWorking);
        diskAnswered(now, out);
    }

    /** Sends the answers that need wait no longer, and rechecks the calls. */
    private void diskAnswered(Time now, Effects out) {
        for (int left = held.size(); left > 0; left--) {
            HeldAnswer next = held.remove();
            Durability durability = stores.journal().durability(next.position);
            if (durability != Durability.UNSYNCED && stores.journal().isConfirmable(next.position)) {
                out.add(new Effect.Send(next.to, Lane.DATA, next.answer.with(next.answer.context(), durability)));
            } else {
                held.add(next);
            }
        }
        groups.values().removeIf(group -> advance(group, now, out));
    }

    public void answered(Origin from, Applied answer, Time now, Effects out) {
        String problem = FrameValidator.problem(answer.context());
        boolean isUnsolicited = answer.number() < 1 || answer.number() > lastQuery;
        if (problem != null || isUnsolicited) {
            String reason = Objects.requireNonNullElse(problem, "unsolicited answer to a confirmation query");
            out.add(new Effect.Rejected(RejectReason.INVALID_RANGE, from, answer.store() + ": " + reason));
            return;
        }
        Query plain = takeAnswered(new Place(from, answer.store(), false), answer);
        Query durable = answer.durability() == Durability.UNSYNCED
                ? null
                : takeAnswered(new Place(from, answer.store(), true), answer);
        Query query = plain == null && answer.durability() == Durability.UNREPORTED ? durable : plain;
        if (query != null && now.nanos() - query.sentAt < RETRY_NANOS) {
            leases.answeredPromptly(from, answer, now.nanos() - query.sentAt);
        }
        groups.computeIfPresent(TypedValue.name(answer.store()), (map, group) -> {
            DotSet there = DotSet.of(answer.context());
            boolean isVote = !answer.recovering() || tracker.isFellowLeaver(from);
            boolean isBehind = false;
            for (PendingCall call : group.calls) {
                isBehind |= call.answered(from, answer, there, isVote, stores, now);
            }
            if (isBehind) {
                stores.fetch(from, answer.store(), there, now, out);
            }
            return advance(group, now, out) ? null : group;
        });
    }

    private @Nullable Query takeAnswered(Place place, Applied answer) {
        Query query = inFlight.get(place);
        return query != null && query.number <= answer.number() ? inFlight.remove(place) : null;
    }

    /** Rechecks all calls, and plans the next tick. */
    public void check(Time now, Effects out) {
        if (dueAt != null || !inFlight.isEmpty()) {
            dueAt = null;
            inFlight.values().removeIf(query -> now.nanos() - query.sentAt >= RETRY_NANOS);
            groups.values().removeIf(group -> check(group, now, out));
        }
    }

    /** Rechecks the calls on a store that may have changed. */
    void check(String store, Time now, Effects out) {
        groups.computeIfPresent(TypedValue.name(store), (map, group) -> check(group, now, out) ? null : group);
    }

    /** With many calls most checks are postponed, or a burst would take quadratic time. */
    private boolean check(Group group, Time now, Effects out) {
        long earliest = group.checkedAt + (group.calls.size() - FEW_CALLS) * CHECK_NANOS_PER_CALL;
        return !waitsUntil(earliest, now) && advance(group, now, out);
    }

    /** Returns whether all calls have ended. */
    private boolean advance(Group group, Time now, Effects out) {
        group.checkedAt = now.nanos();
        Set<Origin> leasePeers = leasePeers(group.calls);
        group.calls.removeIf(call -> advance(call, leasePeers, now, out));
        group.view = group.view != 0 && group.calls.stream().anyMatch(call -> call.renewal != null) ? group.view : 0;
        group.calls.forEach(call -> ask(call, now, out)); // after all writes of this step
        return group.calls.isEmpty();
    }

    /** Computed once for a burst of calls, and only if one of them needs it. */
    private Set<Origin> leasePeers(List<PendingCall> calls) {
        for (PendingCall call : calls) {
            if (call.visibility != null || call.renewal != null) {
                return leases.peers();
            }
        }
        return Set.of();
    }

    /** Returns whether the call has ended. */
    private boolean advance(PendingCall call, Set<Origin> leasePeers, Time now, Effects out) {
        Set<Origin> present = peers.present().keySet();
        call.useCensus(tracker.censusHash(), lastQuery);
        long elapsed = now.nanos() - call.startedAt;
        boolean isAmongLeavers = tracker.isAmongLeavers(call.wanted, present);
        Set<Origin> members = isAmongLeavers ? new LinkedHashSet<>(links) : present;
        int needed = isAmongLeavers
                ? tracker.neededAmongLeavers(call.wanted, members.size())
                : tracker.needed(call.wanted, members, call.isSlotVacant);
        int neededPeers = call.wanted.majority() && !tracker.votes() ? needed : needed - 1;
        if (call.visibility != null || call.renewal != null) {
            call.checkApplied(stores);
            MapLeases.Votes votes = new MapLeases.Votes(call.peers(members, call::isSatisfied), neededPeers, needed);
            return report(leases.advance(call, votes, leasePeers, now), out);
        }
        boolean isImpossible = call.wanted.ofAll() && !demand.isPossible(needed - 1);
        if (needed - 1 <= members.size()) { // a minority dials nobody
            demand.add(needed - 1, elapsed);
        }
        boolean read = call.ordered || hasRead(call, neededPeers, members, elapsed);
        Bytes key = call.key;
        Verdict verdict = null;
        boolean endsReadPhase = read && !call.ordered;
        if (key != null && endsReadPhase) {
            call.ordered = true;
            if (call.write != null) {
                write(call);
            } else if (holdsForeignWrite(call, key)) {
                verdict = Verdict.UNORDERED; // writing again could undo a reaction to the first write
            } else {
                call.requireState(stores);
            }
        } else if (endsReadPhase && call.wanted.what() == Confirm.What.CONVERGED) {
            call.ordered = true;
            call.requireState(stores); // each peer must also get what the other peers had
        } else if (isImpossible || elapsed >= call.wanted.limit() / 2) {
            write(call); // an unconfirmed write stays in effect, and the error lists the members that have it
        }
        List<Origin> votes = call.peers(members, call::isSatisfied);
        List<Origin> by = key == null ? votes : call.peers(members, progress -> progress.stored);
        boolean confirmed = read && votes.size() >= neededPeers;
        Durability disks = checkDisks(call, members, votes, neededPeers, needed);
        if (confirmed && disks.counts() && needsSeparateRead(call, neededPeers)) {
            call.restartAsRead(lastQuery);
            return false;
        }
        boolean isOver = isImpossible || elapsed >= call.wanted.limit();
        if (verdict == null && confirmed && disks.counts() && stores.journal().isConfirmable(call.position)) {
            verdict = Verdict.DONE;
        } else if (verdict == null && confirmed && (isOver || disks == Durability.FAILED)) {
            verdict = disks.counts() ? Verdict.NOT_STORED : Verdict.TOO_FEW_DISKS;
        } else if (verdict == null && isOver) {
            verdict = diagnose(call, members, needed, read ? by : null);
        }
        if (verdict != null) {
            out.add(new Effect.Confirmed(call.wanted.id(), verdict, new TreeSet<>(by), needed));
        }
        return verdict != null;
    }

    /** Requests this member's sync, and returns whether enough disks have a call's writes, still may, or cannot. */
    private Durability checkDisks(
            PendingCall call, Set<Origin> members, List<Origin> votes, int neededPeers, int needed) {
        if (!call.needsDisks()) {
            return Durability.UNREPORTED;
        }
        stores.journal().requestSync(call.position);
        Durability own = stores.journal().durability(call.position);
        int counting = 0;
        int synced = 0;
        for (Origin peer : votes) {
            Durability there = call.durabilityAt(peer);
            counting += there.counts() ? 1 : 0;
            synced += there == Durability.SYNCED ? 1 : 0;
        }
        // A peer that reports nothing may have no disk, so it cannot stand in for this member's.
        if ((own.counts() && counting >= neededPeers) || synced >= needed) {
            return Durability.SYNCED;
        }
        int undecided = members.size() - (members.contains(self) ? 1 : 0);
        undecided -= (int) votes.stream()
                .filter(peer -> call.durabilityAt(peer) != Durability.UNSYNCED)
                .count();
        boolean isPossible =
                own == Durability.FAILED ? synced + undecided >= needed : counting + undecided >= neededPeers;
        return isPossible ? Durability.UNSYNCED : Durability.FAILED;
    }

    private boolean holdsForeignWrite(PendingCall call, Bytes key) {
        call.includeTwinIf(stores::isWritten);
        return call.parts.stream().anyMatch(part -> stores.holdsForeignWrite(part.store, key));
    }

    /** Returns why too few members have confirmed; {@code copies} is null if the call has not ended its read. */
    private Verdict diagnose(PendingCall call, Set<Origin> members, int needed, @Nullable List<Origin> copies) {
        List<Origin> answered = copies == null ? call.peers(members, progress -> progress.caughtUp) : copies;
        boolean lacksVotes = answered.size() + 1 >= needed;
        // The first votes of a cluster take links to all members.
        boolean needsAll = call.wanted.majority() && (lacksVotes || !tracker.votes());
        if (!demand.isPossible(needsAll ? members.size() - 1 : Math.min(members.size(), needed - 1))) {
            return Verdict.TOO_MANY_LINKS;
        }
        return lacksVotes ? Verdict.RECOVERING : Verdict.LATE;
    }

    private static boolean report(Effect.@Nullable Confirmed result, Effects out) {
        if (result != null) {
            out.add(result);
        }
        return result != null;
    }

    /**
     * An answer that shows the writes is also a read that follows them. Several peers of a majority answer at different
     * times, though: in between, another member could write to the earlier one and read from the later one.
     */
    private boolean needsSeparateRead(PendingCall call, int neededPeers) {
        return call.wanted.what() == Confirm.What.WRITTEN_THEN_READ
                && call.wanted.majority()
                && call.isSpreading
                && neededPeers > 1;
    }

    private boolean hasRead(PendingCall call, int neededPeers, Set<Origin> members, long elapsed) {
        call.checkApplied(stores);
        if (call.wanted.ofAll() && !tracker.isReady()) {
            return false;
        }
        if (call.peers(members, call::isRead).size() >= neededPeers) {
            return true;
        }
        // One slow member must not delay a write for all the others.
        return call.key != null
                && elapsed >= RETRY_NANOS
                && call.peers(members, peer -> peer.caughtUp && peer.recovered).size()
                        >= tracker.majority() - (tracker.votes() ? 1 : 0);
    }

    private void ask(PendingCall call, Time now, Effects out) {
        // An overdue call gets every tick: it may wait for dials, and for peers to count as slow.
        long patience = call.renewal == null ? RETRY_NANOS : ReadLease.PATIENCE_NANOS;
        tickBy(call.startedAt + Math.min(patience, call.wanted.limit() / 2));
        call.parts.forEach(part -> links.forEach(peer -> {
            Progress progress = part.at(peer);
            if (!call.isSatisfied(progress) || call.awaitsDisk(progress)) {
                ask(call, new Place(peer, part.store, call.awaitsDisk(progress)), progress, now, out);
            }
        }));
    }

    private void ask(PendingCall call, Place place, Progress progress, Time now, Effects out) {
        // A plain query is answered promptly, and its answer often suffices.
        if (isInFlight(place, now) || (place.needsDisk && isInFlight(new Place(place.peer, place.store, false), now))) {
            return;
        }
        int repeats = progress.answers - QUICK_ANSWERS;
        if (repeats >= 0) {
            if (waitsUntil(progress.answeredAt + (1_000_000L << Math.min(repeats, 8)), now)) {
                return;
            }
            if (call.isSpreading && !progress.stored) {
                stores.sendDigest(place.peer(), place.store(), now, out);
            }
            boolean mayHaveOtherCensus = call.wanted.majority() && !progress.recovered;
            if (mayHaveOtherCensus && stores.isOpen(StoreReader.CENSUS)) {
                // the peer may have missed a change, or made one
                stores.requestDigest(place.peer(), StoreReader.CENSUS, now, out);
            }
        }
        inFlight.put(place, new Query(++lastQuery, now.nanos()));
        Group group = groups.get(TypedValue.name(place.store()));
        AppliedQuery query = new AppliedQuery(
                place.store(), lastQuery, tracker.censusHash(), group == null ? 0 : group.view, place.needsDisk);
        out.add(new Effect.Send(place.peer(), Lane.DATA, query));
    }

    private boolean isInFlight(Place place, Time now) {
        Query shared = inFlight.get(place);
        return shared != null && waitsUntil(shared.sentAt + RETRY_NANOS, now);
    }

    void linkUp(Time now) {
        checkSoon();
        if (links.size() == 1) {
            leases.lease.joined(now.nanos());
        }
    }

    /** Records that a dead member is back. Its side may hold read leases that this member has not granted. */
    void memberReturned(Time now) {
        leases.lease.joined(now.nanos());
    }

    void linkDown(Origin peer) {
        checkSoon();
        leases.clearMiss(peer);
        inFlight.keySet().removeIf(place -> place.peer().equals(peer));
        held.removeIf(answer -> answer.to.equals(peer));
    }
}
