package dev.grapevine.protocol.calls;

import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Knows the responders of each service and queue, and selects among them. Peers state their offers in their sessions.
 * In partial-view mode, a replicated index also names the responders without a session, which are dialled on demand.
 */
final class Directory {

    /** In partial-view mode, the number of responders per name among which a caller spreads a light load. */
    private static final int SPREAD = 8;

    /** The interval between two dials of further responders for one name. */
    private static final long DIAL_NANOS = 50_000_000L;

    private static final Comparator<Member> BY_ORIGIN = Comparator.comparing(Member::origin);

    private static final class Entry {
        private final List<Responder> offers = new ArrayList<>();

        /** The offers that this member uses. */
        private List<Responder> responders = List.of();

        /** The members of {@link #responders} and of the index. */
        private List<Member> members = List.of();

        private int rotation;
        private long dialAt;
    }

    private final SessionTable sessions;
    private final ClusterView cluster;
    private final CallStep step;
    private final RandomGenerator random;

    private final Map<CallName, Entry> entries = new LinkedHashMap<>();
    private final Set<CallName> stale = new LinkedHashSet<>();

    private final Map<CallName, Set<Origin>> index = new LinkedHashMap<>();
    private boolean hasChanged;

    Directory(SessionTable sessions, ClusterView cluster, CallStep step, RandomGenerator random) {
        this.sessions = sessions;
        this.cluster = cluster;
        this.step = step;
        this.random = random;
    }

    boolean hasJoined() {
        return cluster.hasReached(Phase.JOINED);
    }

    /** Uses this member's own handlers only for the names that no other member serves. */
    void leave() {
        stale.addAll(sessions.local.offers.keySet());
    }

    /** Returns whether this member has heard from all members that it should, so that what it lacks does not exist. */
    boolean isComplete() {
        return hasJoined()
                && !sessions.isAwaitingOffers()
                && !cluster.isSeekingNewPeers()
                && (cluster.hasReached(Phase.LEAVING) || !cluster.isInInitialSync());
    }

    void offered(Session session, CallMessage.Offer offer) {
        Responder previous = session.offers.get(offer.name());
        if (previous != null) {
            remove(previous);
        }
        if (offer.concurrency() == 0) {
            return;
        }
        if (session.offers.size() >= CallCore.MAX_HANDLERS) {
            step.reject(RejectReason.TOO_MANY_STREAMS, session, "more than " + CallCore.MAX_HANDLERS + " offers");
            return;
        }
        if (offer.name().isQueue() && session.workers.size() < CallCore.MAX_HANDLERS) {
            session.workers.merge(offer.name(), offer.concurrency(), Math::max);
        }
        Responder responder = new Responder(session, offer.name(), offer.concurrency());
        session.offers.put(offer.name(), responder);
        entry(offer.name()).offers.add(responder);
        stale.add(offer.name());
    }

    private Entry entry(CallName name) {
        return entries.computeIfAbsent(name, unknown -> {
            Entry entry = new Entry();
            entry.dialAt = step.now();
            return entry;
        });
    }

    /** Removes an offer, unless it has been replaced or removed. */
    void remove(Responder responder) {
        if (responder.session.offers.remove(responder.name, responder)) {
            entry(responder.name).offers.remove(responder);
            stale.add(responder.name);
        }
    }

    /** Takes note that a member's session began or ended, or that it joined or left, which decides whether the index counts. */
    void memberChanged(Origin member) {
        index.forEach((name, members) -> {
            if (members.contains(member)) {
                stale.add(name);
            }
        });
    }

    void indexed(CallName name, Origin responder, boolean isAdded) {
        if (isAdded) {
            index.computeIfAbsent(name, first -> new LinkedHashSet<>()).add(responder);
        } else {
            index.computeIfPresent(name, (same, all) -> all.remove(responder) && all.isEmpty() ? null : all);
        }
        stale.add(name);
    }

    /** Applies the pending changes, and returns whether there were any since the last time that this was asked. */
    boolean takeChanges() {
        refresh();
        boolean was = hasChanged;
        hasChanged = false;
        return was;
    }

    private void refresh() {
        if (!stale.isEmpty()) {
            hasChanged = true;
            stale.forEach(this::rebuild);
            stale.clear();
        }
    }

    private void rebuild(CallName name) {
        Entry entry = entry(name);
        List<Member> members = new ArrayList<>();
        for (Origin origin : index.getOrDefault(name, Set.of())) {
            Member member = cluster.peers().present().get(origin);
            if (member != null && !sessions.isIntroduced(origin) && !isOffered(entry, origin)) {
                members.add(member);
            }
        }
        boolean skipsLocal = cluster.hasReached(Phase.LEAVING) && members.size() + entry.offers.size() > 1;
        entry.responders = entry.offers.stream()
                .filter(responder -> !(skipsLocal && responder.session.isLocal()))
                .toList();
        entry.responders.forEach(responder -> members.add(responder.member()));
        members.sort(BY_ORIGIN);
        if (!members.equals(entry.members)) {
            entry.members = List.copyOf(members);
            step.emit(new CallEvent.RespondersChanged(name, entry.members));
        }
        if (members.isEmpty()) {
            entries.remove(name);
        }
    }

    private static boolean isOffered(Entry entry, Origin origin) {
        return entry.offers.stream().anyMatch(offer -> offer.member().origin().equals(origin));
    }

    private @Nullable Entry find(CallName name) {
        refresh();
        return entries.get(name);
    }

    /** Returns the members that serve a name, sorted by origin. */
    List<Member> members(CallName name) {
        Entry entry = find(name);
        return entry == null ? List.of() : entry.members;
    }

    /** Returns the offer of one of the {@link #members} if it can take a call now; otherwise dials it if necessary. */
    @Nullable Responder at(CallName name, Member member) {
        Entry entry = find(name);
        for (Responder responder : entry == null ? List.<Responder>of() : entry.responders) {
            if (responder.member().origin().equals(member.origin()) && responder.session.acceptsCalls()) {
                return responder;
            }
        }
        if (!member.origin().equals(sessions.local.peer.origin())) {
            sessions.requestLink(member);
        }
        return null;
    }

    /** Returns the offers of those {@link #members} with which this member has a session. */
    List<Responder> responders(CallName name) {
        Entry entry = find(name);
        return entry == null ? List.of() : entry.responders;
    }

    boolean isHealthy(Responder responder) {
        return responder.session.isLocal() || cluster.peers().health(responder.origin()) == LinkState.HEALTHY;
    }

    boolean isReachable(Responder responder) {
        return responder.session.isLocal() || cluster.peers().health(responder.origin()) != LinkState.STALLED;
    }

    /** Returns the least busy responder that can take a call now and is eligible. Equally busy ones take turns. */
    @Nullable Responder leastBusy(CallName name, Predicate<Responder> isEligible) {
        Entry entry = find(name);
        if (entry == null) {
            return null;
        }
        Responder best = null;
        int usable = 0;
        int size = entry.responders.size();
        int first = entry.rotation;
        for (int i = 0; i < size; i++) {
            int at = (first + i) % size;
            Responder responder = entry.responders.get(at);
            if (responder.session.acceptsCalls()) {
                usable++;
                if ((best == null || responder.isLessBusyThan(best, step.now())) && isEligible.test(responder)) {
                    best = responder;
                    entry.rotation = at + 1;
                }
            }
        }
        boolean needsAnotherResponder =
                usable < entry.members.size() && (usable < SPREAD || best == null || !best.hasCapacity());
        if (needsAnotherResponder) {
            dialAnother(entry);
        }
        return best;
    }

    private void dialAnother(Entry entry) {
        if (!cluster.isPartial() || !step.hasPassed(entry.dialAt)) {
            return;
        }
        entry.dialAt = step.now() + DIAL_NANOS;
        List<Member> unlinked = new ArrayList<>(entry.members);
        entry.responders.stream()
                .filter(responder -> responder.session.isLinked)
                .forEach(responder -> unlinked.remove(responder.member()));
        if (!unlinked.isEmpty()) {
            sessions.requestLink(unlinked.get(random.nextInt(unlinked.size())));
        }
    }
}
