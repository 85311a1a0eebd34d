package dev.grapevine.simulation;

import static dev.grapevine.simulation.CallHistory.NEVER;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.CallHistory.Life;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A simulated cluster in which every member makes calls and sends jobs, and some or all serve them. */
final class CallScenario {

    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final Duration POLL = Duration.ofMillis(250);

    /** How long the others may take to learn of a member that served before it joined, or that has no link to them. */
    private static final long INTRODUCTION = Duration.ofSeconds(1).toNanos();

    final SimulatedCluster cluster;
    final SimulationRandom random;
    final CallHistory history = new CallHistory();
    final JobWorkload jobs;
    private final RequestWorkload requests;
    private final IntPredicate serves;
    private final boolean hasPartialViews;
    private final Map<Origin, Life> lives = new HashMap<>();
    private final Map<Integer, CallMember> members = new TreeMap<>();
    private final Set<CallMember> started = new HashSet<>();

    /** The mean time between two operations in the cluster, or null without load. */
    private @Nullable Duration interval;

    CallScenario(SimulatedCluster cluster, IntPredicate serves, boolean hasPartialViews) {
        this.cluster = cluster;
        this.serves = serves;
        this.hasPartialViews = hasPartialViews;
        this.random = SimulationRandom.derive(cluster.context().seed(), "calls");
        this.requests = new RequestWorkload(history, random, this::lifeOf);
        this.jobs = new JobWorkload(history, random, this::lifeOf);
        cluster.onStart((index, node) -> start(index));
        cluster.onExit(this::exit);
        cluster.awaitMembership(PATIENCE);
        await(() -> started.size() == cluster.size() ? disagreement() : "a member has not started");
    }

    private Life lifeOf(Member member) {
        return lives.get(member.origin());
    }

    CallMember member(int index) {
        return members.get(index);
    }

    int anyWorker() {
        int[] workers =
                running().mapToInt(member -> member.life.index).filter(serves).toArray();
        return workers[random.nextInt(workers.length)];
    }

    /** A member serves either before it joins, or once it is ready. It calls from then on. */
    private void start(int index) {
        CallMember member = new CallMember(cluster, index);
        members.put(index, member);
        lives.put(cluster.origin(index), member.life);
        history.lives.add(member.life);
        jobs.watchDeadLetters(member);
        boolean early = random.nextBoolean();
        Mono<Void> serve = serves.test(index) ? Mono.when(requests.serve(member), jobs.work(member)) : Mono.empty();
        Mono<Void> ready = member.node.ready();
        (early ? serve.then(ready) : ready.then(serve)).subscribe(null, member::unexpected, () -> {
            if (serves.test(index)) {
                member.life.servingFrom = member.now() + (early || hasPartialViews ? INTRODUCTION : 0);
            }
            started.add(member);
            operate(member);
        });
    }

    private void exit(int index, boolean crashed) {
        CallMember member = member(index);
        if (crashed) {
            member.crashed();
        } else {
            member.life.stoppingFrom = member.now();
        }
    }

    /** Runs on the member's own threads, so that a stalled member makes no calls. */
    private void operate(CallMember member) {
        if (member.life.exit() == NEVER && interval != null) {
            operateOnce(member);
            long pause = random.nextLong(2 * interval.toNanos() * cluster.size());
            member.after(Duration.ofNanos(pause), () -> operate(member));
        }
    }

    private void operateOnce(CallMember member) {
        if (random.nextBoolean()) {
            requests.call(member);
        } else {
            jobs.send(member);
        }
    }

    /** Starts the load, which lasts until {@link #settle()}. */
    void load(Duration meanInterval) {
        interval = meanInterval;
        running().forEach(member -> member.after(Duration.ZERO, () -> operate(member)));
    }

    /** Makes every member operate several times, and returns while these operations are on the wire. */
    void surge() {
        for (CallMember member : running().filter(started::contains).toList()) {
            for (int i = 0; i < 3; i++) {
                operateOnce(member);
            }
        }
        cluster.advance(Duration.ofNanos(random.nextLong(3_000_000)));
    }

    /** Stops a member gracefully, and starts it again. Returns as soon as it is ready and serves. */
    void restartGracefully(int index) {
        surge();
        cluster.stop(index);
        surge();
        cluster.await(cluster.node(index).stop(), PATIENCE);
        cluster.restart(index);
        if (!cluster.runUntil(() -> started.contains(member(index)), PATIENCE)) {
            throw cluster.failure(member(index).life + " did not become ready");
        }
    }

    /** Ends the load, waits until everything has ended, and checks the history. */
    void settle() {
        interval = null;
        await(() -> {
            String unfinished = unfinished();
            return unfinished == null ? disagreement() : unfinished;
        });
        cluster.advance(POLL);
        check(new ArrayList<>());
    }

    private void check(List<String> problems) {
        problems.addAll(RequestChecker.violations(history));
        problems.addAll(JobChecker.violations(history));
        problems.forEach(cluster::report);
        cluster.context().check();
    }

    private void await(Supplier<@Nullable String> obstacle) {
        Duration deadline = cluster.time().plus(PATIENCE);
        for (String problem = obstacle.get(); problem != null; problem = obstacle.get()) {
            if (cluster.time().compareTo(deadline) > 0) {
                check(new ArrayList<>(List.of("After " + PATIENCE + ", " + problem)));
            }
            cluster.advance(POLL);
        }
    }

    private Stream<CallMember> running() {
        return members.values().stream().filter(member -> member.life.exit() == NEVER);
    }

    private @Nullable String unfinished() {
        for (CallMember member : running().toList()) {
            if (!member.isIdle() || jobs.queue(member).backlog() != 0) {
                return member.life + " has running handlers or a backlog";
            }
        }
        boolean open = history.calls.stream().anyMatch(call -> call.end == NEVER && call.caller.exit() == NEVER);
        return open ? "a call is open" : null;
    }

    private @Nullable String disagreement() {
        List<Origin> expected = running()
                .filter(member -> serves.test(member.life.index))
                .map(member -> cluster.origin(member.life.index))
                .sorted()
                .toList();
        for (CallMember member : running().toList()) {
            List<List<Member>> views = new ArrayList<>(RequestWorkload.responders(member));
            views.add(jobs.queue(member).workers());
            for (List<Member> view : views) {
                if (!view.stream().map(Member::origin).toList().equals(expected)) {
                    return member.life + " sees the responders or workers " + view + " instead of " + expected;
                }
            }
        }
        return null;
    }
}
