package dev.grapevine.faultcost;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Fault.Reach;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.faultcost.Figure.Measure;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Measures one fault in one cluster, with one seed. It uses only the public API, so it also runs on a release's jar.
 *
 * <p>The healthy members take turns to make each kind of call, and those of the fault's first 20 s are timed. The
 * faulty member makes calls too, reads steadily, and holds its share of copies, votes and buckets. It serves no requests
 * or jobs, whose time would be its own. When the timed calls have ended, one more host vanishes while it runs a job.
 */
@NullMarked
final class FaultSimulation {

    /** A call or a recovery that takes longer has failed. */
    private static final Duration LIMIT = ofSeconds(60);

    private static final Duration WINDOW = ofSeconds(20);

    private final Topology topology;
    private final Fault fault;
    private final SimulatedCluster cluster;
    private final SimulationRandom random;
    private final CallLog log;
    private final Map<Integer, Application> applications = new HashMap<>();
    private final TreeSet<Integer> healthy = new TreeSet<>();
    private final Map<Figure, Long> figures = new HashMap<>();
    private final List<Duration> jobStarts = new ArrayList<>();
    private List<Column> load = Application.CALLS;
    private boolean isTiming;
    private int calls;

    private FaultSimulation(Topology topology, Fault fault, long seed) {
        this.topology = topology;
        this.fault = fault;
        this.cluster = topology.start(seed);
        this.random = new SimulationRandom(seed);
        this.log = new CallLog(() -> cluster.time().toNanos());
    }

    static Map<Figure, Long> measure(Topology topology, Fault fault, long seed) {
        FaultSimulation simulation = new FaultSimulation(topology, fault, seed);
        simulation.start();
        simulation.timeCalls();
        simulation.timeSecondFault();
        return simulation.figures;
    }

    private boolean hasFaultyMember() {
        return fault.reach == Reach.SICK_MEMBER || fault.reach == Reach.LOST_MEMBER;
    }

    private void start() {
        cluster.onStart((member, node) -> {
            Application application = new Application(member, node, topology.leaseRule(), log);
            applications.put(member, application);
            if (member != Fault.FAULTY || !hasFaultyMember()) {
                application.serve();
                node.ready().subscribe(none -> {}, error -> {}, () -> healthy.add(member));
            }
        });
        cluster.awaitMembership(ofSeconds(30));
        cluster.advance(ofSeconds(15));
        // First calls open links and buckets, which an application under load has long done.
        healthy.forEach(member -> load.forEach(column -> call(column, member, member)));
        Flux.interval(topology.round(), cluster.scheduler()).subscribe(this::makeCalls);
        cluster.advance(ofSeconds(2).plusMillis(random.nextInt(1_000)));
    }

    private void makeCalls(long round) {
        List<Integer> members = List.copyOf(healthy);
        for (Column column : load) {
            int caller = members.get((int) ((round + load.indexOf(column)) % members.size()));
            // One key would rarely meet the faulty member of a large cluster.
            for (int i = column == Column.LIMITER ? 1 + members.size() / 2 : 1; i > 0; i--) {
                call(column, caller, members.get(random.nextInt(members.size())));
            }
        }
    }

    private void call(Column column, int caller, int reader) {
        String id = "call-" + calls++;
        if (isTiming && healthy.contains(caller)) {
            log.begin(id, column, healthy);
        }
        application(caller)
                .call(column, id, application(reader))
                .subscribe(result -> {}, error -> log.fail(id), () -> log.reach(id, CallLog.CALLER));
    }

    private Application application(int member) {
        return Objects.requireNonNull(applications.get(member));
    }

    private Disposable loadFaultyMember() {
        return Flux.interval(ofMillis(100), cluster.scheduler(Fault.FAULTY)).subscribe(tick -> {
            application(Fault.FAULTY).read("cart").onErrorComplete().subscribe();
            if (tick % 3 == 0) {
                call(load.get((int) (tick / 3 % load.size())), Fault.FAULTY, Fault.FAULTY);
            }
        });
    }

    private void timeCalls() {
        Disposable faultyLoad = hasFaultyMember() ? loadFaultyMember() : Disposables.disposed();
        cluster.advance(ofSeconds(1));
        Duration began = cluster.time();
        isTiming = true;
        fault.inject(cluster);
        if (fault == Fault.DEPLOY) {
            deploy();
        } else if (fault.reach == Reach.LOST_MEMBER) {
            timeRemoval(Column.REMOVAL, Fault.FAULTY);
        }
        advanceTo(began.plus(WINDOW));
        isTiming = false;
        load = List.of(Column.MESSAGES);
        faultyLoad.dispose();
        cluster.runUntil(log::isComplete, LIMIT);
        figures.putAll(log.figures());
    }

    private void advanceTo(Duration time) {
        if (time.compareTo(cluster.time()) > 0) {
            cluster.advance(time.minus(cluster.time()));
        }
    }

    /** Replaces a quarter of the members at a time, as Kubernetes does. */
    private void deploy() {
        List<Integer> old = new ArrayList<>(healthy);
        while (!old.isEmpty()) {
            List<Integer> batch = old.subList(0, Math.min(old.size(), (topology.members + 3) / 4));
            addMembers(batch.size());
            for (int member : batch) {
                healthy.remove(member);
                log.excuse(member);
            }
            cluster.advance(ofSeconds(1)); // the load balancer lets the requests in flight end
            batch.forEach(cluster::stop);
            batch.clear();
            cluster.advance(ofSeconds(2));
        }
    }

    private void addMembers(int count) {
        List<Integer> added =
                IntStream.range(cluster.size(), cluster.size() + count).boxed().toList();
        cluster.grow(cluster.size() + count);
        if (!cluster.runUntil(() -> healthy.containsAll(added), LIMIT)) {
            throw cluster.failure("the new members " + added + " are not ready");
        }
    }

    private void timeSecondFault() {
        if (fault.reach == Reach.LOST_MEMBER) {
            addMembers(1);
        }
        int victim = healthy.size() > 1 ? healthy.first() : Fault.FAULTY;
        startJobOn(victim);
        if (fault.reach == Reach.BLIP) {
            fault.inject(cluster);
            cluster.advance(Fault.BLIP_LENGTH.plusSeconds(2));
        }
        Duration began = cluster.time();
        healthy.remove(victim);
        Fault.vanish(cluster, victim);
        timeRemoval(Column.NEXT_REMOVAL, victim);
        if (topology == Topology.TWO) { // a lone survivor without storage does not risk the job
            cluster.grow(cluster.size() + 1);
            work(cluster.size() - 1);
        }
        cluster.runUntil(() -> jobStarts.size() > 1, LIMIT);
        long restart = jobStarts.size() > 1 ? jobStarts.get(1).minus(began).toMillis() : LIMIT.toMillis();
        figures.put(new Figure(Column.JOB_RESTART, Measure.SLOWEST), Math.max(0, Math.min(restart, LIMIT.toMillis())));
    }

    private void startJobOn(int victim) {
        work(victim);
        cluster.node(healthy.last())
                .queue("reports", Codecs.utf8())
                .enqueue("monthly")
                .subscribe();
        if (!cluster.runUntil(() -> !jobStarts.isEmpty(), LIMIT)) {
            throw cluster.failure("the job has not started");
        }
        healthy.stream().filter(member -> member != victim).forEach(this::work);
        cluster.advance(ofSeconds(2));
    }

    private void work(int member) {
        cluster.node(member)
                .queue("reports", Codecs.utf8())
                .work(job -> {
                    jobStarts.add(cluster.time());
                    return Mono.never();
                })
                .subscribe();
    }

    /** Advances until no healthy member lists the lost one. */
    private void timeRemoval(Column column, int lost) {
        Origin origin = cluster.origin(lost);
        Duration began = cluster.time();
        while (healthy.stream().map(cluster::node).anyMatch(node -> lists(node, origin))
                && cluster.time().minus(began).compareTo(LIMIT) < 0) {
            cluster.advance(ofMillis(50));
        }
        figures.put(
                new Figure(column, Measure.SLOWEST), cluster.time().minus(began).toMillis());
    }

    private static boolean lists(Grapevine node, Origin origin) {
        return node.members().stream().anyMatch(member -> member.origin().equals(origin));
    }
}
