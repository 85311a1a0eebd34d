package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * SWIM's failure detector (section 3.1). Each period it pings one member. If no ack arrives in time, it pings the
 * member indirectly through k others, and the probe fails if neither path has answered by the end of the period.
 * Lifeguard's nacks (section IV-A) distinguish a silent target from a prober that cannot receive. At most one probe per
 * member is in flight.
 */
final class Prober {

    private static final class Probe {
        final Origin target;
        final TreeSet<Origin> relays = new TreeSet<>();
        final TreeSet<Origin> silentRelays = new TreeSet<>();
        long started;
        long directUntil;
        long failsAt;
        boolean indirect;
        boolean isShifted;
        boolean isReleased;
        long askedAt;

        Probe(Origin target, long started) {
            this.target = target;
            this.started = started;
        }
    }

    private final MembershipSettings settings;
    private final Set<Refinement> refinements;
    private final MemberTable table;
    private final GossipSender sender;
    private final RandomGenerator random;
    private final LocalHealth health;
    private final LocalPauseDetector pauseDetector;
    private final ProbeRing ring;

    /** The linked peers, which are the only regular probe targets in partial-view mode. */
    private final ProbeRing neighbours;

    private final TreeSet<Origin> linked = new TreeSet<>();
    private boolean onlyNeighbours;

    /** Keyed by sequence number, and so in start order. */
    private final TreeMap<Long, Probe> inFlight = new TreeMap<>();

    private final TreeMap<Origin, Long> sequenceOf = new TreeMap<>();
    private final TreeMap<Origin, Long> soon = new TreeMap<>();
    private boolean started;
    private long nextPeriod;
    private long tickedAt;

    Prober(
            MembershipSettings settings,
            Set<Refinement> refinements,
            MemberTable table,
            GossipSender sender,
            LocalHealth health,
            LocalPauseDetector pauseDetector,
            RandomGenerator random) {
        this.settings = settings;
        this.refinements = refinements;
        this.table = table;
        this.sender = sender;
        this.health = health;
        this.pauseDetector = pauseDetector;
        this.random = random;
        this.ring = new ProbeRing(random);
        this.neighbours = new ProbeRing(random);
    }

    void start(long now) {
        started = true;
        nextPeriod = now + random.nextLong(settings.probeInterval().toNanos());
    }

    void watchNeighbours(boolean only) {
        onlyNeighbours = only;
    }

    boolean watchesNeighbours() {
        return onlyNeighbours;
    }

    void linkUp(Origin peer) {
        if (linked.add(peer)) {
            neighbours.add(peer);
        }
    }

    /** Repeats the ping of a probe in flight, which may have been lost with the previous connection. */
    void pingAgain(Origin peer, Step step) {
        Long sequence = sequenceOf.get(peer);
        Probe probe = sequence == null ? null : inFlight.get(sequence);
        if (sequence != null && probe != null) {
            probe.isShifted = true;
            sender.send(peer, new MembershipFrame.Ping(sequence, peer, sender.rumorsFor(peer)), step);
        }
    }

    void linkDown(Origin peer) {
        if (linked.remove(peer)) {
            neighbours.remove(peer);
        }
    }

    /** The close may discard the ack, and the relays' links may be released next, so a failure is no evidence. */
    void linkReleased(Origin peer) {
        Long sequence = sequenceOf.get(peer);
        Probe probe = sequence == null ? null : inFlight.get(sequence);
        if (probe != null) {
            probe.isReleased = true;
        }
    }

    /** Caps in-flight probes at one unscaled interval after the last link is lost, since no late answer can arrive. */
    void alone(long now) {
        long atMost = now + settings.probeInterval().toNanos();
        for (Probe probe : inFlight.values()) {
            probe.failsAt = Math.min(probe.failsAt, atMost);
        }
    }

    void admit(Origin member) {
        ring.add(member);
    }

    void forget(Origin member) {
        ring.remove(member);
        soon.remove(member);
        end(member);
    }

    /**
     * Schedules an extra probe after a short random delay, so nodes that received the same rumor do not all probe
     * together. Returns false if a probe is already in flight, whose ping may have been sent before the accusation was
     * known.
     */
    boolean probeSoon(Origin member, long now) {
        if (!started || sequenceOf.containsKey(member)) {
            return false;
        }
        if (!soon.containsKey(member)) {
            soon.put(member, now + random.nextLong(settings.probeTimeout().toNanos() / 2));
        }
        return true;
    }

    /** Probes a member whose link was lost. It cannot answer directly, so the indirect probe starts immediately. */
    void linkLost(Origin member, Step step) {
        Long sequence = sequenceOf.get(member);
        Probe probe = sequence == null ? null : inFlight.get(sequence);
        if (sequence == null || probe == null) {
            begin(member, step);
        } else if (!probe.indirect) {
            askOthers(sequence, probe, step);
        }
    }

    /**
     * Returns the nanoseconds until a probe must start or advance; zero or less if one is due. A local pause must be
     * detected before a probe fails, so a tick is due every quarter of a probe interval while a probe is in flight, and
     * immediately during an indirect probe.
     */
    long untilDue(long now) {
        if (!started) {
            return Long.MAX_VALUE;
        }
        long wait = nextPeriod - now;
        if (!inFlight.isEmpty()) {
            wait = Math.min(wait, tickedAt + settings.probeInterval().toNanos() / 4 - now);
        }
        for (Probe probe : inFlight.values()) {
            wait = Math.min(wait, probe.indirect ? 0 : probe.directUntil - now);
        }
        for (long due : soon.values()) {
            wait = Math.min(wait, due - now);
        }
        return wait;
    }

    /** Starts and advances probes. Returns the members that have just failed one. */
    List<Origin> tick(Step step) {
        if (!started) {
            return List.of();
        }
        tickedAt = step.now();
        List<Origin> failed = new ArrayList<>();
        for (Map.Entry<Long, Probe> entry : new ArrayList<>(inFlight.entrySet())) {
            Probe probe = entry.getValue();
            if (step.now() - probe.failsAt >= 0 && probe.isReleased) {
                end(probe.target);
            } else if (step.now() - probe.failsAt >= 0) {
                end(probe.target);
                step.note(ProtocolEvent.PROBE_FAILED);
                health.worse(1 + probe.silentRelays.size());
                if (isInconclusive(probe)) {
                    pauseDetector.deaf(probe.askedAt);
                } else {
                    failed.add(probe.target);
                }
            } else if (isVerdictOfOthers(probe.target)
                    && step.now() - probe.started >= settings.probeTimeout().toNanos()) {
                end(probe.target);
                step.note(ProtocolEvent.PROBE_FAILED);
                failed.add(probe.target);
            } else if (!probe.indirect && step.now() - probe.directUntil >= 0) {
                askOthers(entry.getKey(), probe, step);
            }
        }
        beginDue(step);
        return failed;
    }

    void onAck(Origin from, MembershipFrame.Ack ack, Step step) {
        Probe probe = inFlight.get(ack.sequence());
        if (probe == null) {
            return; // late: the probe has ended
        }
        if (!from.equals(probe.target) && !probe.relays.contains(from)) {
            step.reject(RejectReason.FORGED_ORIGIN, from, "ack from a peer that is neither target nor relay");
            return;
        }
        end(probe.target);
        health.better();
        if (from.equals(probe.target)) {
            step.note(ProtocolEvent.PROBE_ACKED);
            if (!probe.isShifted) { // otherwise the time includes an unknown share of a local pause
                step.emit(new Effect.RoundTrip(from, step.now() - probe.started));
            }
        } else {
            step.note(ProtocolEvent.PROBE_ACKED_INDIRECTLY);
        }
    }

    void onNack(Origin from, MembershipFrame.Nack nack) {
        Probe probe = inFlight.get(nack.sequence());
        if (probe != null) {
            probe.silentRelays.remove(from);
        }
    }

    /**
     * Extends the in-flight probes by the length of a local pause. Each gets at least one more probe timeout, in which
     * queued frames are processed.
     */
    void shift(long gap, long now) {
        long atLeast = now + settings.probeTimeout().toNanos();
        for (Probe probe : inFlight.values()) {
            probe.isShifted = true;
            probe.started = Math.min(probe.started + gap, now); // it may have started during the pause
            probe.directUntil = Math.max(probe.directUntil + gap, atLeast);
            probe.failsAt = Math.max(probe.failsAt + gap, atLeast);
        }
    }

    /**
     * Returns whether a failed probe is no evidence against its target, because neither the relays nor any other peer
     * sent anything. A lost link always counts as evidence.
     */
    private boolean isInconclusive(Probe probe) {
        return refinements.contains(Refinement.OWN_PAUSE)
                && sender.isLinked(probe.target)
                && !probe.relays.isEmpty()
                && pauseDetector.receivedNothingSince(probe.askedAt);
    }

    /**
     * Returns whether other members have agreed that the target is dead. Its silence then needs no confirmation by
     * relays, and does not affect the local health score.
     */
    private boolean isVerdictOfOthers(Origin target) {
        MemberRecord record = table.peek(target);
        return record != null && record.isCondemned() && record.isAgreed();
    }

    private void beginDue(Step step) {
        List<Origin> due = new ArrayList<>();
        soon.forEach((member, at) -> {
            if (step.now() - at >= 0) {
                due.add(member);
            }
        });
        for (Origin member : due) {
            soon.remove(member);
            if (!needsRelaysToDial(member)) {
                begin(member, step);
            }
        }
        if (step.now() - nextPeriod < 0) {
            return;
        }
        // A late tick does not shift the schedule, but missed periods are skipped.
        long period = health.scale(settings.probeInterval().toNanos());
        nextPeriod = step.now() - nextPeriod < period ? nextPeriod + period : step.now() + period;
        Origin target = onlyNeighbours && !linked.isEmpty() ? neighbours.next() : ring.next();
        if (target != null) {
            begin(target, step);
        }
    }

    private void begin(Origin target, Step step) {
        if (!started || !table.isPresent(target) || sequenceOf.containsKey(target) || isStillDialling(target)) {
            return;
        }
        long sequence = sender.nextSequence();
        Probe probe = new Probe(target, step.now());
        probe.directUntil = step.now() + health.scale(settings.probeTimeout().toNanos());
        probe.failsAt = step.now() + health.scale(settings.probeInterval().toNanos());
        inFlight.put(sequence, probe);
        sequenceOf.put(target, sequence);
        soon.remove(target);
        if (sender.isLinked(target)) {
            sender.send(target, new MembershipFrame.Ping(sequence, target, sender.rumorsFor(target)), step);
        } else {
            askOthers(sequence, probe, step);
        }
    }

    /** Overloaded relays of a partial view may lack the budget to dial, so the probe could accuse a healthy member. */
    private boolean needsRelaysToDial(Origin target) {
        MemberRecord record = table.peek(target);
        boolean isAccused = record != null && record.accusation() != null;
        return health.overload() > 0 && onlyNeighbours && !sender.isLinked(target) && !isAccused;
    }

    /** In an overload, a new member of a full mesh lacks links to the relays too. Those that it has reached probe it. */
    private boolean isStillDialling(Origin target) {
        MemberRecord record = table.peek(target);
        return health.overload() > 0 && !onlyNeighbours && record != null && !record.met && record.suspicion == null;
    }

    private void askOthers(long sequence, Probe probe, Step step) {
        probe.indirect = true;
        probe.askedAt = step.now();
        for (Origin relay : sender.relaysFor(probe.target)) {
            probe.relays.add(relay);
            probe.silentRelays.add(relay);
            sender.send(relay, new MembershipFrame.PingRequest(sequence, probe.target, sender.rumorsFor(relay)), step);
        }
    }

    /** Ends the probe of a member, if there is one, without a verdict. */
    void end(Origin target) {
        Long sequence = sequenceOf.remove(target);
        if (sequence != null) {
            inFlight.remove(sequence);
        }
    }
}
