package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.swarm.Audit.Waiver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What happened to the instances and the network, from which the workloads derive what was promised. */
final class Timeline {

    /** The longest time that members get to reconnect after a fault, and for the leases of a killed one to expire. */
    static final long RECOVERY = 15_000;

    /** The time that members get to pass something on over a healthy network. */
    static final long TRANSFER = 2_000;

    /** The time that members get to notice a broken link, and to find a relay. */
    private static final long RELAY = 6_000;

    /** Members may not notice a shorter interval between two faults. */
    private static final long CONTINUATION = 1_000;

    final List<Instance> instances = new ArrayList<>();

    private final SimulatedCluster cluster;
    private final Plan plan;
    private final List<Outage> outages = new ArrayList<>();
    private final Map<Instance, Long> safeUntil = new HashMap<>();

    Timeline(SimulatedCluster cluster, Plan plan) {
        this.plan = plan;
        this.cluster = cluster;
    }

    long now() {
        return cluster.time().toMillis();
    }

    /** Records a fault that begins now. A graceful stop is not a fault. */
    void add(Fault.Kind kind, long duration, IntPredicate victims, BiPredicate<Integer, Integer> affects) {
        long onset = outages.stream()
                .filter(earlier -> earlier.separates() && earlier.to() + CONTINUATION >= now())
                .mapToLong(earlier -> earlier.onset() - (earlier.refusesConnections() ? Outage.SUSPICION : 0))
                .min()
                .orElse(now());
        outages.add(new Outage(kind, onset, now(), now() + duration, victims, affects));
    }

    /** Records a fault of one host that begins now. */
    void add(Fault.Kind kind, long duration, int host) {
        add(kind, duration, victim -> victim == host, (a, b) -> a == host || b == host);
    }

    /**
     * Records that a new instance cannot find an older one now, which separates them as a partition does. Returns the
     * outage, which the next call for them extends.
     */
    Outage addStrangers(Instance younger, Instance older, boolean isReadyWithout, @Nullable Outage earlier) {
        long from =
                earlier != null && earlier.overlaps(now(), now()) && outages.remove(earlier) ? earlier.from() : now();
        Outage outage = new Outage(
                Fault.Kind.PARTITION,
                from - (isReadyWithout ? 2 * Outage.SUSPICION : CONTINUATION),
                from,
                now(),
                host -> host == younger.host,
                (a, b) -> (a == younger.host && b == older.host) || (a == older.host && b == younger.host));
        outages.add(outage);
        return outage;
    }

    /** Returns whether no fault separates two instances at this moment. */
    boolean hasRoute(Instance one, Instance other) {
        return during(now(), now()).noneMatch(outage -> outage.to() > now() && outage.separates(one, other));
    }

    /** Returns whether a firewall resets the connections between two instances at this moment. */
    boolean refuses(Instance one, Instance other) {
        return during(now(), now())
                .anyMatch(
                        outage -> outage.refusesConnections() && outage.to() >= now() && outage.separates(one, other));
    }

    /** Returns whether no fault has struck an instance since a time. Of a partition, the larger side is healthy. */
    boolean isHealthy(Instance instance, long from) {
        return !instance.wasKilled && !wasStruck(instance, from, now());
    }

    boolean wasStruck(Instance instance, long from, long to) {
        return during(from, Math.min(to, instance.exitedAt))
                .anyMatch(outage -> outage.kind() != Fault.Kind.KILL
                        && outage.strikes(instance)
                        && !isRelayed(outage, Math.min(from, outage.from())));
    }

    /** Returns whether there has been no fault since a time, or most members have been healthy and ready throughout. */
    boolean hasHealthyMajority(long from) {
        long healthy = servingSince(from).stream()
                .filter(instance -> isHealthy(instance, from))
                .count();
        return during(from, now()).findAny().isEmpty() || 2 * healthy > size(from);
    }

    /** Returns the size of which a majority is needed. A lost member counts until the others have recovered. */
    long size(long from) {
        long members = instances.stream()
                .filter(instance -> instance.leftAt > from
                        || (instance.exitedAt >= from - RECOVERY && !isHealthy(instance, instance.leftAt)))
                .mapToInt(instance -> instance.host)
                .distinct()
                .count();
        return Math.max(members, plan.has(Feature.EXPECTED_MEMBERS) ? plan.members() : 0);
    }

    /** Progress is promised only among the healthy members, and only while they are a majority. */
    Waiver unlessUnhealthy(long from, Instance... involved) {
        return unless(
                "it was not among a healthy majority",
                () -> !Stream.of(involved).allMatch(instance -> isHealthy(instance, from))
                        || !hasHealthyMajority(from));
    }

    /** Returns how much the faults since a time may delay the healthy members, by the table of fault costs. */
    long cost(Column column, long from) {
        return during(from, now()).mapToLong(outage -> outage.cost(column)).sum();
    }

    /** Returns whether a fault since a time was grave enough for one of two instances to declare the other dead. */
    boolean mayHaveRemoved(Instance one, Instance other, long from) {
        return !one.equals(other)
                && during(from, now())
                        .anyMatch(outage -> outage.separates(one, other) && outage.mayCauseRemovalBy(now()));
    }

    /** Returns whether a broken link since a time may have made two instances work without each other. */
    boolean wasPartitioned(Instance one, Instance other, long from) {
        return during(from, now())
                .anyMatch(outage ->
                        outage.isOfNetwork() && outage.separates(one, other) && outage.mayCauseRemovalBy(now()));
    }

    /** Returns the last time at which a fault began or ended, or an instance became ready, left or exited. */
    long lastEvent() {
        long now = now();
        return Stream.concat(
                        outages.stream().flatMap(outage -> Stream.of(outage.from(), outage.to())),
                        instances.stream()
                                .flatMap(instance -> Stream.of(instance.readyAt, instance.leftAt, instance.exitedAt)))
                .filter(time -> time <= now)
                .reduce(0L, Math::max);
    }

    /** Returns the previous instance on the same host. */
    Optional<Instance> predecessor(Instance instance) {
        return instances.subList(0, instances.indexOf(instance)).stream()
                .filter(earlier -> earlier.host == instance.host)
                .reduce((first, later) -> later);
    }

    /** Returns the instances that have started, and have not begun to leave. */
    List<Instance> present() {
        return instances.stream().filter(instance -> instance.leftAt > now()).toList();
    }

    /** Returns whether what one instance held at a time has had the chance to reach another directly. */
    boolean hasReached(Instance writer, Instance reader, long time) {
        long end = time + TRANSFER;
        return writer == reader
                || (end <= now()
                        && writer.served(time, end)
                        && reader.served(time, end)
                        && wereConnected(writer, reader, time, end));
    }

    List<Instance> servingSince(long from) {
        long now = now();
        return instances.stream().filter(instance -> instance.served(from, now)).toList();
    }

    boolean had(Fault.Kind kind, long from) {
        return during(from, now()).anyMatch(outage -> outage.kind() == kind);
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

    boolean hadFullDisk(int host) {
        return during(now(), now())
                .anyMatch(outage -> outage.kind() == Fault.Kind.FULL_DISK
                        && outage.affects().test(host, host));
    }

    /** Returns whether all instances could reach each other, directly or through a relay that had time to form. */
    boolean isConnectedSince(long from) {
        List<Outage> current = during(from, now()).filter(Outage::separates).toList();
        return current.isEmpty() || (current.get(0).from() <= from - RELAY && isRelayed(current.get(0), from - RELAY));
    }

    /** Returns whether the only fault since a time is a broken link, in a cluster that has a relay and does not change. */
    private boolean isRelayed(Outage outage, long since) {
        if (!outage.isOfPair() || during(since, now()).filter(Outage::separates).count() > 1) {
            return false;
        }
        List<Instance> steady = servingSince(since);
        return steady.size() > 2
                && instances.stream()
                        .allMatch(instance -> instance.exitedAt < since
                                || (steady.contains(instance) && instance.readyAt < outage.from()));
    }

    boolean wereConnected(Instance one, Instance other, long from, long to) {
        return during(from, to).noneMatch(outage -> outage.separates(one, other));
    }

    boolean hadNetworkFault(Instance one, Instance other, long from) {
        return during(from, now())
                .anyMatch(outage -> outage.isOfNetwork() && outage.affects().test(one.host, other.host));
    }

    boolean hadNetworkFault(long from, long to) {
        return during(from, to).anyMatch(Outage::isOfNetwork);
    }

    /** Returns the faults that fall within a period, or whose recovery does. */
    Stream<Outage> during(long from, long to) {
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

    /** A stopping member may choose any peer, so the data of each must survive. */
    private boolean isHandedOver(Instance holder, List<Instance> later) {
        return !holder.wasKilled
                && holder.readyAt < holder.leftAt
                && hadHeir(holder)
                && instances.stream()
                        .filter(peer ->
                                peer != holder && peer.startedAt <= holder.exitedAt && peer.exitedAt >= holder.leftAt)
                        .allMatch(peer -> later.contains(peer) ? survives(peer, holder.exitedAt) : !peer.wasKilled);
    }

    /** Returns whether an instance that has stopped could reach one that stayed. */
    boolean hadHeir(Instance leaver) {
        return instances.stream()
                .anyMatch(peer -> peer.served(leaver.leftAt, leaver.exitedAt) && canHandOver(leaver, peer));
    }

    /** The handover outlasts a short fault. */
    private boolean canHandOver(Instance leaver, Instance peer) {
        return during(leaver.leftAt, leaver.exitedAt)
                .filter(outage -> outage.separates(leaver, peer))
                .noneMatch(outage -> outage.refusesConnections() || outage.to() - outage.onset() > Outage.SUSPICION);
    }
}
