package dev.grapevine.faultcost;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;

/** The faults of the table. The zones are the members' indexes modulo three, and the members do not know them. */
@NullMarked
enum Fault {
    NONE("none", Reach.LASTING, cluster -> {}),
    /** {@link FaultSimulation} performs it, because it changes which members are healthy. */
    DEPLOY("rolling deploy", Reach.LASTING, cluster -> {}),
    KILL("one is killed", Reach.LOST_MEMBER, cluster -> cluster.crash(Fault.FAULTY)),
    VANISH("one vanishes", Reach.LOST_MEMBER, cluster -> vanish(cluster, Fault.FAULTY)),
    SHORT_PAUSES("one pauses for 0.6 s", Reach.SICK_MEMBER, cluster -> pause(cluster, ofMillis(600), ofSeconds(2))),
    LONG_PAUSES("one pauses for 6 s", Reach.SICK_MEMBER, cluster -> pause(cluster, ofSeconds(6), ofSeconds(10))),
    STARVATION("one is starved", Reach.SICK_MEMBER, cluster -> cluster.faults().starve(Fault.FAULTY, ofMillis(50))),
    SLOW_LINK("one has a slow link", Reach.SICK_MEMBER, cluster -> cluster.faults()
            .distantLink(Fault.FAULTY, ofMillis(100))
            .thinLink(Fault.FAULTY, 125_000)),
    LOSSY_LINK("one has a lossy link", Reach.SICK_MEMBER, cluster -> cluster.faults()
            .lossyLink(Fault.FAULTY, 0.2)),
    LOSS("2 % loss everywhere", Reach.LASTING, Fault::losePackets),
    ZONE_OUTAGE("a zone is out for 3 s", Reach.BLIP, cluster -> cutZone(cluster, member -> {})),
    FIREWALL("a firewall fails over", Reach.BLIP, cluster -> cutZone(cluster, cluster.faults()::forgetConnections)),
    NO_ROUTE(
            "two zones have no route", Reach.LASTING, cluster -> cluster.partition(zone(cluster, 0), zone(cluster, 1)));

    /** The member that a fault of one member strikes. */
    static final int FAULTY = 1;

    static final Duration BLIP_LENGTH = ofSeconds(3);

    /** Which members count as healthy, and what precedes the second fault. */
    enum Reach {
        /** All members are healthy, and the fault goes on. */
        LASTING,
        /** All members are healthy, and the fault is repeated. */
        BLIP,
        /** One member is unhealthy, and the fault goes on. */
        SICK_MEMBER,
        /** One member is gone, and is replaced. */
        LOST_MEMBER
    }

    final String label;
    final Reach reach;

    @SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
    private final Consumer<SimulatedCluster> injection;

    Fault(String label, Reach reach, Consumer<SimulatedCluster> injection) {
        this.label = label;
        this.reach = reach;
        this.injection = injection;
    }

    void inject(SimulatedCluster cluster) {
        injection.accept(cluster);
    }

    /** The host stops answering, and closes no connection. */
    static void vanish(SimulatedCluster cluster, int member) {
        cluster.faults().isolate(member, Set.of());
        cluster.faults().lossyLink(member, 1); // also for members that start later
        cluster.stall(member, Duration.ofHours(1));
    }

    private static void pause(SimulatedCluster cluster, Duration length, Duration period) {
        Flux.interval(Duration.ZERO, period, cluster.scheduler()).subscribe(tick -> cluster.stall(FAULTY, length));
    }

    /** A packet crosses the links of two members. */
    private static void losePackets(SimulatedCluster cluster) {
        for (int member = 0; member < cluster.size(); member++) {
            cluster.faults().lossyLink(member, 0.01);
        }
    }

    private static void cutZone(SimulatedCluster cluster, Consumer<Integer> afterwards) {
        Set<Integer> others = zone(cluster, 0);
        others.addAll(zone(cluster, 2));
        Partition outage = cluster.partition(zone(cluster, 1), others);
        Runnable end = () -> {
            outage.heal();
            zone(cluster, 1).forEach(afterwards);
        };
        cluster.scheduler().schedule(end, BLIP_LENGTH.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static Set<Integer> zone(SimulatedCluster cluster, int zone) {
        Set<Integer> members = new TreeSet<>();
        for (int member = zone; member < cluster.size(); member += 3) {
            members.add(member);
        }
        return members;
    }
}
