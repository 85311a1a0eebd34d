package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.peer.IdleBudget;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Pace;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends membership frames over open links and disseminates rumors in three ways:
 *
 * <ul>
 *   <li>piggybacked on frames that are sent anyway;
 *   <li>in gossip rounds, which send all new rumors to enough random peers that most members receive them first-hand;
 *   <li>immediately if they are urgent: the source sends them to its linked peers, and each receiver forwards them at
 *       the gossip fanout.
 * </ul>
 *
 * <p>In a large full mesh, a join is only piggybacked. The new member dials all others, so the rumor matters only to
 * those that it cannot reach, and rounds would cost more than the links themselves. A kill needs no rounds either,
 * because every member loses its link and is refused.
 *
 * <p>A node stops sending a rumor after a fixed number of transmissions (the blind counter of Demers et al., 1987,
 * section 1.4).
 */
final class GossipSender {

    /** The maximum size of the rumors piggybacked on one frame: about one packet. */
    static final int PIGGYBACK_BYTES = 1400;

    /** The maximum number of rumors piggybacked on one frame. */
    static final int PIGGYBACK_RUMORS = 32;

    /**
     * The maximum fanout of an urgent rumor. With more links, the recipients are random and gossip reaches the rest.
     */
    static final int URGENT_FANOUT = 8;

    /** The maximum size of the rumors in a gossip frame. */
    static final int GOSSIP_BYTES = 16 * 1024;

    /** The minimum number of transmissions per rumor, because a lost frame weighs more in a small cluster. */
    static final int MIN_TRANSMISSIONS = 8;

    /** The queue length above which rumors are sent only {@link #MIN_TRANSMISSIONS} times, as when thousands start. */
    static final int BURST = 1024;

    /** The maximum size of the rumors in a dedicated frame. */
    static final int FRAME_BYTES = 48 * 1024;

    private final MembershipSettings settings;
    private final Set<Refinement> refinements;
    private final MemberTable table;
    private final PeerSampler peers;
    private final RumorQueue queue;
    private final TreeSet<Origin> linked = new TreeSet<>();

    /** The linked peers that have left. Gossip skips them. */
    private final TreeSet<Origin> departing = new TreeSet<>();

    private final List<MemberRumor> urgent = new ArrayList<>();
    private final List<MemberRumor> eager = new ArrayList<>();

    /** Whether urgent rumors were already forwarded in this gossip interval. Further ones wait for the next round. */
    private boolean forwarded;

    private boolean started;
    private boolean suppressed;
    private long nextGossip;
    private long sequence;
    private int meshLimit;

    /** The tuned gossip rate, or null to use the configured one. */
    private @Nullable Pace pace;

    private @Nullable Pace configuredPace;

    /** The bytes gossiped since the last round, plus the debt carried over. */
    private long spent;

    GossipSender(
            String ownZone,
            MembershipSettings settings,
            Set<Refinement> refinements,
            MemberTable table,
            RandomGenerator random) {
        this.settings = settings;
        this.refinements = refinements;
        this.table = table;
        this.peers = new PeerSampler(ownZone, random);
        this.queue = new RumorQueue(settings.maxMembers());
    }

    /** Enables sending. Frames are dropped until then. */
    void start(long now) {
        started = true;
        nextGossip = now + settings.gossipInterval().toNanos();
    }

    void setMeshLimit(int maxPeers) {
        meshLimit = maxPeers;
    }

    /** Overrides the configured gossip rate. */
    void pace(Pace changed) {
        pace = changed;
    }

    /** Returns the configured gossip rate for the current cluster size. */
    Pace configuredPace() {
        int fanout = Math.max(settings.gossipFanout(), rounds());
        if (configuredPace == null || configuredPace.fanout() != fanout) {
            Set<Pace.Reason> reasons = fanout > settings.gossipFanout() ? Set.of(Pace.Reason.SIZE) : Set.of();
            configuredPace = new Pace(fanout, settings.gossipInterval(), GOSSIP_BYTES, 0, reasons);
        }
        return configuredPace;
    }

    private Pace pace() {
        return pace == null ? configuredPace() : pace;
    }

    void linkUp(Origin peer) {
        linked.add(peer);
        refresh(peer);
    }

    boolean linkDown(Origin peer) {
        boolean wasLinked = linked.remove(peer);
        refresh(peer);
        return wasLinked;
    }

    boolean isLinked(Origin peer) {
        return linked.contains(peer);
    }

    SortedSet<Origin> linked() {
        return Collections.unmodifiableSortedSet(linked);
    }

    /** Updates the sampler after a peer's link, status or zone changed. Only linked, present members are sampled. */
    void refresh(Origin peer) {
        Member member = linked.contains(peer) ? table.present().get(peer) : null;
        if (member == null) {
            peers.remove(peer);
        } else {
            peers.put(peer, member.zone());
        }
        MemberRecord absent = member == null && linked.contains(peer) ? table.peek(peer) : null;
        if (absent != null && absent.status == MemberStatus.LEFT) {
            departing.add(peer);
        } else {
            departing.remove(peer);
        }
    }

    /** Sends an admission or a death to the peers that have left, which take no part in gossip rounds. */
    void notifyDeparting(MemberRumor claim, Step step) {
        for (Origin peer : departing) {
            if (!peer.id().equals(claim.subject().id())) { // it would reject a rumor about its own successor
                send(peer, new MembershipFrame.Gossip(List.of(claim)), step);
            }
        }
    }

    /** Returns the sampler of linked, present members. */
    PeerSampler peers() {
        return peers;
    }

    /** Returns random linked members to relay an indirect probe of the target. */
    List<Origin> relaysFor(Origin target) {
        Member member = table.present().get(target);
        return peers.drawRelays(settings.indirectProbes(), target, member == null ? "" : member.zone());
    }

    /** Returns a unique sequence number for a ping or ping request. */
    long nextSequence() {
        return sequence++;
    }

    void send(Origin to, MembershipFrame frame, Step step) {
        send(to, Lane.CONTROL, frame, step);
    }

    void send(Origin to, Lane lane, MembershipFrame frame, Step step) {
        if (started && linked.contains(to)) {
            step.emit(new Effect.Send(to, lane, frame));
        }
    }

    /** Takes the rumors to piggyback on one frame, starting with any accusation against the recipient. */
    List<MemberRumor> rumorsFor(Origin peer) {
        return rumorsFor(peer, PIGGYBACK_RUMORS, PIGGYBACK_BYTES);
    }

    private List<MemberRumor> rumorsFor(Origin peer, int maxRumors, int maxBytes) {
        List<MemberRumor> rumors = new ArrayList<>();
        MemberRumor accusation = refinements.contains(Refinement.BUDDY) ? accusationAgainst(peer) : null;
        if (accusation != null) {
            rumors.add(accusation);
        }
        for (MemberRumor rumor : queue.take(maxTransmissions(), maxRumors, maxBytes)) {
            if (!rumor.equals(accusation)) {
                rumors.add(rumor);
            }
        }
        return List.copyOf(rumors);
    }

    /** Queues a rumor for gossip. A death, leave or refusal may instead be forwarded at the end of the step. */
    void spread(MemberRumor rumor) {
        if (suppressed) {
            return;
        }
        forgetAccusations(rumor);
        boolean forwardsEagerly = isUrgent(rumor) && needsForwarding() && !forwarded;
        if (isWitnessedByAll(rumor)) {
            queue.addPassive(rumor);
        } else if (forwardsEagerly) {
            eager.add(rumor);
        } else {
            queue.add(rumor);
        }
    }

    /** Queues the first rumor of a member in a full mesh. */
    void spreadJoin(MemberRumor rumor) {
        if (!isLargeMesh()) {
            spread(rumor);
        } else if (!suppressed) {
            queue.addPassive(rumor);
        }
    }

    private boolean isLargeMesh() {
        int others = table.presentCount() - 1;
        return others > IdleBudget.SMALL_MESH && others <= meshLimit;
    }

    /** Returns whether a rumor is about a kill that this member has seen. Those that have not seen it gossip as usual. */
    private boolean isWitnessedByAll(MemberRumor rumor) {
        MemberRecord record =
                isLargeMesh() && 2 * linked.size() > table.presentCount() ? table.peek(rumor.subject()) : null;
        if (record == null || linked.contains(record.origin)) {
            return false;
        }
        boolean isRefusal = rumor instanceof MemberRumor.Suspect && isUrgent(rumor);
        return isRefusal ? record.met : rumor instanceof MemberRumor.Dead && record.isRefusing();
    }

    /** Returns false in a small full mesh, where the source has already reached every member. */
    private boolean needsForwarding() {
        boolean reachedAll = linked.size() <= URGENT_FANOUT && linked.size() >= table.presentCount() - 1;
        return !reachedAll && refinements.contains(Refinement.URGENCY);
    }

    /** Drops the rumors about the same subject that a verdict in this step has superseded. */
    private void forgetAccusations(MemberRumor verdict) {
        eager.removeIf(rumor -> rumor.subject().equals(verdict.subject()) && !(verdict instanceof MemberRumor.Suspect));
    }

    private static boolean isUrgent(MemberRumor rumor) {
        boolean refused =
                rumor instanceof MemberRumor.Suspect suspect && suspect.evidence() == MemberRumor.Evidence.REFUSED;
        return refused || rumor instanceof MemberRumor.Dead || rumor instanceof MemberRumor.Left;
    }

    /** Sets whether {@link #spread} discards its rumors. */
    void suppress(boolean quiet) {
        suppressed = quiet;
    }

    /** Sends a rumor to the linked peers at the end of the step, and also queues it for gossip. */
    void spreadUrgently(MemberRumor rumor) {
        forgetAccusations(rumor);
        if (isWitnessedByAll(rumor)) {
            queue.addPassive(rumor);
        } else {
            queue.add(rumor);
        }
        if (!refinements.contains(Refinement.URGENCY)) {
            return;
        }
        // If a step causes several refutations, only the last is sent.
        urgent.removeIf(older -> older.subject().equals(rumor.subject()) && RumorQueue.displaces(rumor, older));
        urgent.add(rumor);
    }

    /** Ends a step by sending its urgent rumors in as few frames as possible. */
    void flush(Step step) {
        if (!urgent.isEmpty()) {
            sendUrgent(step);
        }
        if (!eager.isEmpty()) {
            forward(step);
        }
    }

    private void sendUrgent(Step step) {
        List<Origin> recipients =
                linked.size() <= URGENT_FANOUT ? List.copyOf(linked) : peers.draw(URGENT_FANOUT, null);
        for (List<MemberRumor> part : split(urgent)) {
            recipients.forEach(peer -> gossip(peer, part, step));
        }
        urgent.clear();
    }

    private void forward(Step step) {
        List<Origin> drawn = peers.draw(pace().fanout(), null);
        for (List<MemberRumor> part : split(eager)) {
            drawn.forEach(peer -> gossip(peer, part, step));
        }
        for (MemberRumor rumor : eager) {
            if (drawn.size() < maxTransmissions()) {
                queue.add(rumor, drawn.size());
            }
        }
        eager.clear();
        forwarded = true;
    }

    /** Sends a peer the accusation against it, if there is one. */
    void sendAccusation(Origin peer, Step step) {
        MemberRumor accusation = accusationAgainst(peer);
        if (accusation != null) {
            send(peer, new MembershipFrame.Gossip(List.of(accusation)), step);
        }
    }

    private @Nullable MemberRumor accusationAgainst(Origin peer) {
        MemberRecord record = table.peek(peer);
        return record == null ? null : record.accusation();
    }

    /** Immediately sends a peer any accusation against it, together with queued rumors. */
    void sendRumors(Origin peer, Step step) {
        List<MemberRumor> rumors = rumorsFor(peer);
        if (!rumors.isEmpty()) {
            send(peer, new MembershipFrame.Gossip(rumors), step);
        }
    }

    /** Returns the nanoseconds until a rumor needs a round. */
    long untilRound(long now) {
        if (!urgent.isEmpty() || !eager.isEmpty()) {
            return 0;
        }
        return queue.needsRounds() ? nextGossip - now : Long.MAX_VALUE;
    }

    /** Runs a round if it is due. Each level of overload adds an interval before the next. */
    void tick(int overload, Step step) {
        if (!started || step.now() - nextGossip < 0) {
            return;
        }
        forwarded = false;
        Pace now = pace();
        if (queue.needsRounds()) {
            for (Origin peer : peers.draw(now.fanout(), null)) {
                List<MemberRumor> rumors = rumorsFor(peer, MembershipFrame.MAX_RUMORS - 1, now.batchBytes());
                if (!rumors.isEmpty()) {
                    gossip(peer, rumors, step);
                }
            }
        }
        nextGossip = now.next(step.now(), spent) + overload * now.interval().toNanos();
        spent = now.owed(spent);
    }

    private void gossip(Origin peer, List<MemberRumor> rumors, Step step) {
        MembershipFrame gossip = new MembershipFrame.Gossip(rumors);
        spent += gossip.size();
        send(peer, gossip, step);
    }

    /**
     * Returns the transmission limit. In a burst every node spreads every rumor at quadratic total cost, so the minimum
     * applies. The epidemic then misses about one member in e^8, which {@link TableSync} repairs after the burst.
     */
    private int maxTransmissions() {
        return queue.size() > BURST
                ? MIN_TRANSMISSIONS
                : Math.max(MIN_TRANSMISSIONS, settings.retransmitMultiplier() * rounds());
    }

    /** Returns ceil(log2(n + 1)). */
    private int rounds() {
        return 32 - Integer.numberOfLeadingZeros(table.presentCount());
    }

    /** Splits rumors into lists that each fit a frame. */
    static List<List<MemberRumor>> split(List<MemberRumor> rumors) {
        List<List<MemberRumor>> parts = new ArrayList<>();
        List<MemberRumor> part = new ArrayList<>();
        int bytes = 0;
        for (MemberRumor rumor : rumors) {
            boolean full = part.size() >= MembershipFrame.MAX_RUMORS || bytes + rumor.size() > FRAME_BYTES;
            if (full && !part.isEmpty()) {
                parts.add(List.copyOf(part));
                part.clear();
                bytes = 0;
            }
            part.add(rumor);
            bytes += rumor.size();
        }
        if (!part.isEmpty()) {
            parts.add(List.copyOf(part));
        }
        return parts;
    }
}
