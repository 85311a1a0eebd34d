package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.swarm.Audit.Waiver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/** What happened to the instances and the network, from which the workloads derive what was promised. */
final class Timeline {

    /** The time that members get to reconnect after a fault, and for the leases of a killed one to expire. */
    static final long RECOVERY = 15_000;

    /** The time that members get to pass something on over a healthy network. */
    static final long TRANSFER = 2_000;

    /** The time that members get to notice a broken link, and to find a relay. */
    private static final long RELAY = 6_000;

    private record Outage(Fault.Kind kind, long from, long to, BiPredicate<Integer, Integer> affects) {

        boolean overlaps(long start, long end) {
            return from <= end && start <= to + (kind == Fault.Kind.FULL_DISK ? 31_000 : RECOVERY);
        }

        boolean isOfNetwork() {
            return separates() && kind != Fault.Kind.PAUSE && kind != Fault.Kind.STARVE;
        }

        boolean slowsHost() {
            return kind == Fault.Kind.LOSSY_LINK || kind == Fault.Kind.THIN_LINK || kind == Fault.Kind.STARVE;
        }

        boolean separates() {
            return kind != Fault.Kind.FULL_DISK && kind != Fault.Kind.KILL;
        }
    }

    final List<Instance> instances = new ArrayList<>();

    private final SimulatedCluster cluster;
    private final List<Outage> outages = new ArrayList<>();
    private final Map<Instance, Long> safeUntil = new HashMap<>();

    Timeline(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    long now() {
        return cluster.time().toMillis();
    }

    /** Records a fault that begins now, and the pairs of hosts that it affects. A graceful stop is not a fault. */
    void add(Fault.Kind kind, long duration, BiPredicate<Integer, Integer> affects) {
        outages.add(new Outage(kind, now(), now() + duration, affects));
    }

    /** Records that two instances cannot find each other now, which separates them as a partition does. */
    void addStrangers(Instance one, Instance other) {
        boolean isRecorded = outages.stream()
                .anyMatch(outage -> outage.to > now() - TRANSFER
                        && outage.separates()
                        && outage.affects.test(one.host, other.host));
        if (!isRecorded) {
            add(Fault.Kind.PARTITION, 0, (a, b) -> a == one.host && b == other.host);
        }
    }

    /** Returns whether no fault separates two instances at this moment. */
    boolean hasRoute(Instance one, Instance other) {
        return during(now(), now())
                .noneMatch(
                        outage -> outage.to > now() && outage.separates() && outage.affects.test(one.host, other.host));
    }

    List<Instance> servingSince(long from) {
        long now = now();
        return instances.stream().filter(instance -> instance.served(from, now)).toList();
    }

    Waiver unlessFaultSince(long from) {
        return unless(
                "a fault or its recovery",
                () -> !isConnectedSince(from) || had(Fault.Kind.KILL, from) || had(Fault.Kind.FULL_DISK, from));
    }

    Waiver unlessSeparatedSince(long from) {
        return unless("a network fault or a pause", () -> !isConnectedSince(from));
    }

    boolean had(Fault.Kind kind, long from) {
        return during(from, now()).anyMatch(outage -> outage.kind == kind);
    }

    /** Returns whether an instance was killed, or has stopped out of reach, which looks the same to the others. */
    boolean hasLostMemberSince(long from) {
        return lostMembersSince(from) > 0;
    }

    long lostMembersSince(long from) {
        return instances.stream()
                .filter(lost -> !lost.isRunning()
                        && lost.exitedAt >= from
                        && (lost.wasKilled || during(lost.leftAt, lost.exitedAt).anyMatch(Outage::separates)))
                .count();
    }

    boolean wasStarved(Instance instance, long from) {
        return during(from, now())
                .anyMatch(outage ->
                        outage.kind == Fault.Kind.STARVE && outage.affects.test(instance.host, instance.host));
    }

    /** Returns how many instances have been starved, or had a lossy or thin link. */
    long slowInstancesSince(long from) {
        return instances.stream()
                .filter(instance -> instance.exitedAt >= from
                        && during(from, now())
                                .anyMatch(outage ->
                                        outage.slowsHost() && outage.affects.test(instance.host, instance.host)))
                .count();
    }

    /** Like {@link #hadNetworkFault}, but a link that is merely lossy or thin does not count. */
    boolean hadBrokenLinkSince(long from) {
        return during(from, now()).anyMatch(outage -> outage.isOfNetwork() && !outage.slowsHost());
    }

    boolean hadFullDisk(int host) {
        return during(now(), now())
                .anyMatch(outage -> outage.kind == Fault.Kind.FULL_DISK && outage.affects.test(host, host));
    }

    /** Returns whether all instances could reach each other, directly or through a relay that had time to form. */
    boolean isConnectedSince(long from) {
        List<Outage> current = during(from, now()).filter(Outage::separates).toList();
        return current.isEmpty() || (current.size() == 1 && isRelayed(current.get(0), from - RELAY));
    }

    private boolean isRelayed(Outage outage, long since) {
        List<Instance> steady = servingSince(since);
        return (outage.kind == Fault.Kind.PARTITION_PAIR || outage.kind == Fault.Kind.REJECT_PAIR)
                && outage.from <= since
                && steady.size() > 2
                && instances.stream()
                        .allMatch(instance -> instance.exitedAt < since
                                || (steady.contains(instance) && instance.readyAt < outage.from));
    }

    boolean wereConnected(Instance one, Instance other, long from, long to) {
        return during(from, to).noneMatch(outage -> outage.separates() && outage.affects.test(one.host, other.host));
    }

    boolean hadNetworkFault(Instance one, Instance other, long from) {
        return during(from, now())
                .anyMatch(outage -> outage.isOfNetwork() && outage.affects.test(one.host, other.host));
    }

    boolean hadNetworkFault(long from, long to) {
        return during(from, to).anyMatch(Outage::isOfNetwork);
    }

    private Stream<Outage> during(long from, long to) {
        return outages.stream().filter(outage -> outage.overlaps(from, to));
    }

    /** Returns whether what an instance held at a time must have reached one that still runs. Call it after all faults. */
    boolean survives(Instance holder, long time) {
        return time <= safeUntil(holder);
    }

    private long safeUntil(Instance holder) {
        if (holder.isRunning()) {
            return Instance.NEVER;
        } else if (!safeUntil.containsKey(holder)) {
            List<Instance> later = instances.stream()
                    .filter(other -> other.exitedAt > holder.exitedAt)
                    .toList();
            long replicated = later.stream()
                    .mapToLong(peer -> replicatedUntil(holder, peer))
                    .max()
                    .orElse(-1);
            long stored = later.stream()
                    .filter(next -> next.host == holder.host)
                    .findFirst()
                    .filter(next -> survives(next, next.startedAt))
                    .map(next -> holder.storedUntil)
                    .orElse(-1L);
            safeUntil.put(holder, isHandedOver(holder, later) ? Instance.NEVER : Math.max(replicated, stored));
        }
        return safeUntil.get(holder);
    }

    private long replicatedUntil(Instance holder, Instance peer) {
        long end = Math.min(Math.min(holder.leftAt, peer.leftAt), safeUntil(peer));
        for (long from = end - TRANSFER; from >= Math.max(holder.readyAt, peer.readyAt); from -= 250) {
            if (wereConnected(holder, peer, from, from + TRANSFER)) {
                return from;
            }
        }
        return -1;
    }

    /**
     * A stopping member may choose any peer, so the data of each must survive. One that has never met another finds a
     * late seed only with its next dial.
     */
    private boolean isHandedOver(Instance holder, List<Instance> later) {
        return !holder.wasKilled
                && holder.readyAt < holder.leftAt
                && later.stream()
                        .anyMatch(peer -> peer.served(holder.leftAt, holder.exitedAt)
                                && (holder.seen.size() > 1 || peer.startedAt + TRANSFER <= holder.leftAt)
                                && wereConnected(holder, peer, holder.leftAt, holder.exitedAt))
                && instances.stream()
                        .filter(peer ->
                                peer != holder && peer.startedAt <= holder.exitedAt && peer.exitedAt >= holder.leftAt)
                        .allMatch(peer -> later.contains(peer) ? survives(peer, holder.exitedAt) : !peer.wasKilled);
    }
}
