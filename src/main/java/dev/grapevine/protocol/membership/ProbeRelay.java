package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Pings a target on behalf of another member (SWIM's indirect probe, section 3.1), and sends a nack if the target has
 * not answered after 80% of the probe timeout (Lifeguard, section IV-A). If there is no link to the target, it requests
 * one and pings if the link opens in time. Beyond {@link #MAX}, or if the target is not a member, it sends the nack
 * immediately.
 */
final class ProbeRelay {

    /** The maximum number of relayed pings in flight. */
    static final int MAX = 256;

    private static final class Relay {
        final Origin requester;
        final long sequence;
        final Origin target;
        long nackAt;
        long endsAt;
        boolean pinged;
        boolean nacked;

        Relay(Origin requester, MembershipFrame.PingRequest request) {
            this.requester = requester;
            this.sequence = request.sequence();
            this.target = request.target();
        }
    }

    private final MembershipSettings settings;
    private final MemberTable table;
    private final boolean nacks;
    private final GossipSender sender;
    private final TreeMap<Long, Relay> inFlight = new TreeMap<>();

    ProbeRelay(MembershipSettings settings, Set<Refinement> refinements, MemberTable table, GossipSender sender) {
        this.settings = settings;
        this.nacks = refinements.contains(Refinement.LOCAL_HEALTH);
        this.table = table;
        this.sender = sender;
    }

    void onRequest(Origin from, MembershipFrame.PingRequest request, Step step) {
        Origin target = request.target();
        MemberRecord record = table.peek(target);
        Member member = record == null || !record.isPresent() ? null : record.member;
        if (inFlight.size() >= MAX || (!sender.isLinked(target) && member == null)) {
            nack(from, request.sequence(), step);
            return;
        }
        Relay relay = new Relay(from, request);
        relay.nackAt = step.now() + settings.probeTimeout().toNanos() * 8 / 10;
        relay.endsAt = step.now() + settings.probeInterval().toNanos();
        long sequence = sender.nextSequence();
        inFlight.put(sequence, relay);
        if (sender.isLinked(target)) {
            ping(sequence, relay, step);
        } else if (member != null) {
            step.emit(new Effect.LinkWanted(member));
        }
    }

    /** Sends the unexpired pings that were waiting for this link. */
    void linkUp(Origin peer, Step step) {
        for (Map.Entry<Long, Relay> entry : inFlight.entrySet()) {
            if (entry.getValue().target.equals(peer) && !entry.getValue().pinged) {
                ping(entry.getKey(), entry.getValue(), step);
            }
        }
    }

    private void ping(long sequence, Relay relay, Step step) {
        relay.pinged = true;
        Origin target = relay.target;
        sender.send(target, new MembershipFrame.Ping(sequence, target, sender.rumorsFor(target)), step);
    }

    /** Forwards the ack to the requester. Returns false if it does not belong to a relayed ping. */
    boolean onAck(Origin from, MembershipFrame.Ack ack, Step step) {
        Relay relay = inFlight.get(ack.sequence());
        if (relay == null || !relay.target.equals(from)) {
            return false;
        }
        inFlight.remove(ack.sequence());
        sender.send(relay.requester, new MembershipFrame.Ack(relay.sequence, sender.rumorsFor(relay.requester)), step);
        return true;
    }

    /** Answers for a target whose link is making progress. */
    void progressed(Origin target, Step step) {
        for (long sequence : List.copyOf(inFlight.keySet())) {
            onAck(target, new MembershipFrame.Ack(sequence, List.of()), step);
        }
    }

    boolean isIdle() {
        return inFlight.isEmpty();
    }

    void tick(Step step) {
        for (Map.Entry<Long, Relay> entry : new ArrayList<>(inFlight.entrySet())) {
            Relay relay = entry.getValue();
            if (!relay.nacked && step.now() - relay.nackAt >= 0) {
                relay.nacked = true;
                nack(relay.requester, relay.sequence, step);
            }
            if (step.now() - relay.endsAt >= 0) {
                inFlight.remove(entry.getKey());
            }
        }
    }

    private void nack(Origin requester, long sequence, Step step) {
        if (nacks) {
            sender.send(requester, new MembershipFrame.Nack(sequence, sender.rumorsFor(requester)), step);
        }
    }
}
