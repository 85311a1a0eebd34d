package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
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
 * What is said to whom: frames over open links, each with news on its back, and how news travels: on frames that are sent
 * anyway; as gossip, in which all that is fresh goes to so many random peers that most members hear of it at first hand;
 * and when it is urgent at once, from its source to everybody linked and from whoever hears of it to as many as gossip
 * goes to. Who has passed a piece of news on often enough stops: blind counting (Demers et al. 1987, section 1.4).
 */
final class GossipSender {

    /** Most bytes of news on the back of one frame: about what fits one packet. */
    static final int PIGGYBACK_BYTES = 1400;

    /** Most rumors on the back of one frame. */
    static final int PIGGYBACK_RUMORS = 32;

    /** Most peers that hear urgent news at once; where more are linked, these are chosen by chance and gossip does the rest. */
    static final int URGENT_FANOUT = 8;

    /** Most bytes of news in a frame of gossip. */
    static final int GOSSIP_BYTES = 16 * 1024;

    /** How often news is passed on at the least: few members lose proportionally more with a frame. */
    static final int MIN_TRANSMISSIONS = 8;

    /** While more news than this waits, as when thousands start, none is passed on more often than that. */
    static final int BURST = 1024;

    /** Most bytes of rumors in a frame of its own. */
    static final int FRAME_BYTES = 48 * 1024;

    private final MembershipSettings settings;
    private final Set<Refinement> refinements;
    private final MemberTable table;
    private final PeerSampler peers;
    private final RumorQueue queue;
    private final TreeSet<Origin> linked = new TreeSet<>();
    private final List<MemberRumor> urgent = new ArrayList<>();
    private final List<MemberRumor> eager = new ArrayList<>();

    /** Urgent news was passed on in this gossip interval already; what comes yet goes in its batch. */
    private boolean forwarded;

    private boolean started;
    private boolean suppressed;
    private long nextGossip;
    private long sequence;

    /** How gossip is to go, or null: as set, for so many members. */
    private @Nullable Pace pace;

    private @Nullable Pace configuredPace;

    /** Bytes of gossip since the last round, and what is owed from before. */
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

    /** Before this nothing is said. */
    void start(long now) {
        started = true;
        nextGossip = now + settings.gossipInterval().toNanos();
    }

    /** From now on gossip goes like this. */
    void pace(Pace changed) {
        pace = changed;
    }

    /** How gossip goes as set, for so many members. */
    Pace setPace() {
        int fanout = Math.max(settings.gossipFanout(), rounds());
        if (configuredPace == null || configuredPace.fanout() != fanout) {
            Set<Pace.Reason> reasons = fanout > settings.gossipFanout() ? Set.of(Pace.Reason.SIZE) : Set.of();
            configuredPace = new Pace(fanout, settings.gossipInterval(), GOSSIP_BYTES, 0, reasons);
        }
        return configuredPace;
    }

    private Pace pace() {
        return pace == null ? setPace() : pace;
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

    /** A peer came, went or moved to another zone: only who is linked and present is drawn. */
    void refresh(Origin peer) {
        Member member = linked.contains(peer) ? table.present().get(peer) : null;
        if (member == null) {
            peers.remove(peer);
        } else {
            peers.put(peer, member.zone());
        }
    }

    /** Random linked members that are present. */
    PeerSampler peers() {
        return peers;
    }

    /** Random linked members that are present, to ask whether a target lives. */
    List<Origin> relaysFor(Origin target) {
        Member member = table.present().get(target);
        return peers.drawRelays(settings.indirectProbes(), target, member == null ? "" : member.zone());
    }

    /** A number for a ping or ping request that no other one under way has. */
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

    void broadcast(MembershipFrame frame, Step step) {
        for (Origin peer : linked) {
            send(peer, frame, step);
        }
    }

    /** News for one frame to this peer; first what it has to hear about itself. */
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

    /** Spreads by and by, or if it is a matter of deaths and departures at the end of the step. */
    void spread(MemberRumor rumor) {
        if (suppressed) {
            return;
        }
        forgetAccusations(rumor);
        if (isUrgent(rumor) && needsForwarding() && !forwarded) {
            eager.add(rumor);
        } else {
            queue.add(rumor);
        }
    }

    /** In a small full mesh whoever began has told everybody already. */
    private boolean needsForwarding() {
        boolean reachedAll = linked.size() <= URGENT_FANOUT && linked.size() >= table.presentCount() - 1;
        return !reachedAll && refinements.contains(Refinement.URGENCY);
    }

    /** A verdict in the same step has overtaken them. */
    private void forgetAccusations(MemberRumor verdict) {
        eager.removeIf(rumor -> rumor.subject().equals(verdict.subject()) && !(verdict instanceof MemberRumor.Suspect));
    }

    private static boolean isUrgent(MemberRumor rumor) {
        boolean refused =
                rumor instanceof MemberRumor.Suspect suspect && suspect.evidence() == MemberRumor.Evidence.REFUSED;
        return refused || rumor instanceof MemberRumor.Dead || rumor instanceof MemberRumor.Left;
    }

    /** Whether what could wait is not to be spread at all. */
    void suppress(boolean quiet) {
        suppressed = quiet;
    }

    /** Spreads at once to the linked peers, and then by and by. */
    void spreadUrgently(MemberRumor rumor) {
        forgetAccusations(rumor);
        queue.add(rumor);
        if (!refinements.contains(Refinement.URGENCY)) {
            return;
        }
        // However often a step makes this member refute, its peers are told the last word only.
        urgent.removeIf(older -> older.subject().equals(rumor.subject()) && RumorQueue.displaces(rumor, older));
        urgent.add(rumor);
    }

    /** Ends a step: what became urgent in it goes out, in as few frames as it fits. */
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

    /** Puts to a peer what is held against it, if anything. */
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

    /** Puts to a peer at once what is held against it, and news. */
    void sendRumors(Origin peer, Step step) {
        List<MemberRumor> rumors = rumorsFor(peer);
        if (!rumors.isEmpty()) {
            send(peer, new MembershipFrame.Gossip(rumors), step);
        }
    }

    /** Whether there is nothing to tell of. */
    boolean isIdle() {
        return queue.isEmpty() && urgent.isEmpty() && eager.isEmpty();
    }

    void tick(Step step) {
        if (!started || step.now() - nextGossip < 0) {
            return;
        }
        forwarded = false;
        Pace now = pace();
        if (!queue.isEmpty()) {
            for (Origin peer : peers.draw(now.fanout(), null)) {
                List<MemberRumor> rumors = rumorsFor(peer, MembershipFrame.MAX_RUMORS - 1, now.batchBytes());
                if (!rumors.isEmpty()) {
                    gossip(peer, rumors, step);
                }
            }
        }
        nextGossip = now.next(step.now(), spent);
        spent = now.owed(spent);
    }

    private void gossip(Origin peer, List<MemberRumor> rumors, Step step) {
        MembershipFrame gossip = new MembershipFrame.Gossip(rumors);
        spent += gossip.size();
        send(peer, gossip, step);
    }

    /**
     * In a burst everybody spreads everything, at a cost of the square of the members: whom the epidemic then misses, about
     * one in e^8, is told by the comparison of tables when it is over.
     */
    private int maxTransmissions() {
        return queue.size() > BURST
                ? MIN_TRANSMISSIONS
                : Math.max(MIN_TRANSMISSIONS, settings.retransmitMultiplier() * rounds());
    }

    /** ceil(log2(n + 1)). */
    private int rounds() {
        return 32 - Integer.numberOfLeadingZeros(table.presentCount());
    }

    /** Cuts rumors into parts that fit a frame each. */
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
