package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.support.StopHook;
import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulationRandom;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** Plays the platform: starts and ends the instances, and breaks their network and disks. */
final class FaultInjector {

    /** An aimed fault that finds no target within this time strikes a random host. */
    private static final long MAX_AIMING = 3_000;

    /** The longest time from finding a target to striking it. */
    private static final long MAX_LAG = 100;

    /** How long the destroy methods of an application with caches take. */
    static final long DESTRUCTION = 2_000;

    private final SwarmRun run;
    private final SimulatedCluster cluster;
    private final Timeline timeline;

    /** The host of the additional instance in a deploy or a scale-out. */
    private final int spare;

    FaultInjector(SwarmRun run) {
        this.run = run;
        cluster = run.cluster;
        timeline = run.timeline;
        spare = run.plan.members();
    }

    /** Completes when all faults have ended, and each regular host has an instance again. */
    Mono<Void> play() {
        return Flux.fromIterable(run.plan.faults())
                .flatMap(fault -> delay(fault.at()).then(aim(fault)).flatMap(this::inject))
                .then();
    }

    /** Waits for the target, and then for up to a round trip, so that the fault meets any step of an operation. */
    private Mono<Fault> aim(Fault fault) {
        if (fault.aim() == Fault.Aim.NONE) {
            return Mono.just(fault);
        }
        SimulationRandom random = SimulationRandom.derive(run.plan.seed(), "aim" + fault.at());
        if (fault.aim() == Fault.Aim.IDLE) {
            return run.rest(random.nextLong(2_000, MAX_AIMING)).thenReturn(aimedAt(random.nextInt(spare), fault));
        }
        Duration lag = Duration.ofNanos(random.nextLong(random.nextInt(4) > 0 ? 5_000_000 : MAX_LAG * 1_000_000));
        return run.targets(fault.aim())
                .map(target -> target.host)
                .filter(host -> host != spare)
                .skip(fault.aim() == Fault.Aim.LEAVER || fault.aim() == Fault.Aim.JOINER ? random.nextInt(2) : 0)
                .next()
                .or(delay(MAX_AIMING).thenReturn(random.nextInt(spare)))
                .doOnSubscribe(aiming -> run.burstAfter(0))
                .delayElement(lag, cluster.scheduler())
                .doOnNext(target -> LongStream.of(0, Math.max(0, fault.duration() - SwarmRun.BURST_LEAD))
                        .forEach(run::burstAfter))
                .map(target -> aimedAt(target, fault));
    }

    private Fault aimedAt(int target, Fault fault) {
        return fault.withHosts(
                fault.hosts().stream().map(offset -> (target + offset) % spare).toList());
    }

    private Mono<?> inject(Fault fault) {
        Flux<Integer> hosts = Flux.fromIterable(fault.hosts());
        int first = fault.hosts().get(0);
        return switch (fault.kind()) {
            case DEPLOY ->
                start(spare)
                        .thenMany(hosts.concatMap(host -> stop(host).then(start(host))))
                        .then(stop(spare));
            case SCALE_OUT -> start(spare).then(delay(fault.duration())).then(stop(spare));
            case STOP, LEAVE_AND_STOP, STOP_AND_KILL, KILL, POWER_CUT, LOSE_DISK ->
                hosts.filter(cluster::isRunning)
                        .flatMap(host ->
                                end(host, fault).then(delay(fault.duration())).then(start(host)))
                        .then();
            case PARTITION, ONE_WAY, REJECT ->
                cut(
                        fault,
                        fault.hosts(),
                        IntStream.rangeClosed(0, spare).boxed().toList());
            case PARTITION_PAIR, REJECT_PAIR -> cut(fault, List.of(first), List.of((first + 1) % spare));
            case FULL_DISK ->
                run.plan.has(Feature.STORAGE)
                        ? hosts.flatMap(host -> impair(host, fault)).then()
                        : Mono.empty();
            case PAUSE, THIN_LINK, LOSSY_LINK, FORGET_CONNECTIONS -> impair(first, fault);
            case STARVE -> hosts.flatMap(host -> starve(host, fault.duration())).then();
            case FAST_CLOCK, SLOW_CLOCK -> stepClocks(fault);
            case UNRELIABLE_FRAMES -> {
                timeline.add(fault.kind(), fault.duration(), host -> true, (a, b) -> true);
                cluster.faults().loss(0.03).duplication(0.03).reordering(0.03);
                yield delay(fault.duration())
                        .doOnNext(
                                over -> cluster.faults().loss(0).duplication(0).reordering(0));
            }
        };
    }

    /** Counts as a pause, because a task may wait in the queue for as long as the fault lasts. */
    private Mono<?> starve(int host, long duration) {
        timeline.add(Fault.Kind.STARVE, duration, host);
        return current(host)
                .doOnNext(instance -> {
                    instance.pausedUntil = Math.max(instance.pausedUntil, timeline.now() + duration);
                    instance.pauses.put(timeline.now(), instance.pausedUntil);
                    cluster.faults().starve(host, Duration.ofMillis(2L << (duration % 7)));
                })
                .then(delay(duration))
                .doOnNext(over -> cluster.faults().starve(host, Duration.ZERO));
    }

    /** The timeline omits this fault, so that it excuses only the promises that depend on wall clocks. */
    private Mono<?> stepClocks(Fault fault) {
        long error = Clocks.error(fault.duration(), fault.kind() == Fault.Kind.FAST_CLOCK);
        fault.hosts().forEach(host -> run.clocks.step(host, error));
        return delay(fault.duration()).doOnNext(over -> fault.hosts().forEach(host -> run.clocks.step(host, -error)));
    }

    private Mono<?> cut(Fault fault, List<Integer> hosts, List<Integer> from) {
        Set<Integer> one = new TreeSet<>(hosts);
        Set<Integer> other = new TreeSet<>(from);
        other.removeAll(one);
        Partition partition =
                switch (fault.kind()) {
                    case ONE_WAY -> cluster.partitionOneWay(one, other);
                    case REJECT, REJECT_PAIR -> cluster.faults().reject(one, other);
                    default -> cluster.partition(one, other);
                };
        // In partial-view mode, the path between two members of one side may lead through the other side.
        timeline.add(
                fault.kind(),
                fault.duration(),
                host -> from.size() == 1
                        ? one.contains(host) || other.contains(host)
                        : 2 * (one.contains(host) ? one.size() : spare - one.size()) <= spare,
                (a, b) -> run.hasPartialViews()
                        || (one.contains(a) && other.contains(b))
                        || (one.contains(b) && other.contains(a)));
        return delay(fault.duration()).doOnNext(over -> partition.heal());
    }

    private Mono<?> impair(int host, Fault fault) {
        long duration = fault.kind() == Fault.Kind.FORGET_CONNECTIONS ? 0 : fault.duration();
        Mono<Long> end = delay(duration);
        if (fault.kind() == Fault.Kind.PAUSE) {
            return pause(host, duration).then(end);
        }
        timeline.add(fault.kind(), duration, host);
        switch (fault.kind()) {
            case FULL_DISK -> {
                cluster.disk(host).capacity(0);
                return end.doOnNext(over -> cluster.disk(host).capacity(Long.MAX_VALUE));
            }
            case THIN_LINK -> cluster.faults().thinLink(host, 250_000);
            case LOSSY_LINK -> cluster.faults().lossyLink(host, 0.2);
            default -> cluster.faults().forgetConnections(host);
        }
        return end.doOnNext(over -> cluster.faults().healLink(host));
    }

    /** Records only a pause that takes place, since the waivers follow from the timeline. */
    private Mono<?> pause(int host, long duration) {
        return current(host)
                .filter(instance -> instance.pausedUntil < timeline.now())
                .doOnNext(instance -> {
                    timeline.add(Fault.Kind.PAUSE, duration, host);
                    instance.pausedUntil = timeline.now() + duration;
                    instance.pauses.put(timeline.now(), instance.pausedUntil);
                    cluster.stall(host, Duration.ofMillis(duration));
                });
    }

    /** Completes when the host's instance is ready or has exited. */
    private Mono<Void> start(int host) {
        return Mono.fromRunnable(() -> {
                    if (run.plan.has(Feature.STABLE_IDS) || cluster.isRunning(host)) {
                        cluster.restart(host);
                    } else {
                        cluster.replace(host);
                    }
                })
                .then(current(host))
                .flatMap(instance -> instance.node.ready().onErrorComplete().or(instance.exited.asMono()))
                .then(delay(1))
                .then();
    }

    private Mono<?> end(int host, Fault fault) {
        return current(host).flatMap(instance -> switch (fault.kind()) {
            case STOP -> stop(instance, 0);
            case LEAVE_AND_STOP -> stop(instance, 2_000);
            case STOP_AND_KILL ->
                stop(instance, 0)
                        .or(delay(fault.duration() / 10)
                                .doOnNext(due -> kill(instance, fault.kind()))
                                .then());
            default -> Mono.fromRunnable(() -> kill(instance, fault.kind()));
        });
    }

    private Mono<Void> stop(int host) {
        return current(host).flatMap(instance -> stop(instance, 0));
    }

    private Mono<Void> stop(Instance instance, long lastRequests) {
        if (instance.leftAt == Instance.NEVER) {
            instance.leftAt = timeline.now();
            Grapevine node = instance.node;
            long destruction =
                    run.plan.has(Feature.HIBERNATE_CACHE) || run.plan.has(Feature.SPRING_CACHES) ? DESTRUCTION : 0;
            run.offer(Fault.Aim.LEAVER, instance);
            instance.delay(0)
                    .then(node.start())
                    .then(instance.delay(1)) // the simulator fails if a stop overtakes its own call of start()
                    .then(lastRequests > 0 ? node.leave().then(finishRequests(instance, lastRequests)) : Mono.empty())
                    .doOnSuccess(done -> run.makeLastCalls(instance))
                    .then(destruction > 0 ? destroyBeans(instance) : Mono.empty())
                    .then(node.stop())
                    .then(instance.delay(1)) // for the results of the last calls, which a real stop awaits
                    .subscribe(
                            done -> stopped(instance, timeline.now() - instance.leftAt - lastRequests - destruction),
                            run::fail);
        }
        return instance.exited.asMono();
    }

    /** With caches, Spring pauses the stop for the changes of destroy methods. */
    private Mono<?> destroyBeans(Instance instance) {
        return instance.node
                .stop()
                .contextWrite(Context.of(StopHook.class, new StopHook(Mono.empty(), () -> 0, true)))
                .doOnSuccess(detached -> run.runDestroyMethods(instance))
                .then(instance.delay(DESTRUCTION));
    }

    private Mono<?> finishRequests(Instance leaver, long millis) {
        return leaver.delay(millis - MAX_LAG)
                .doOnNext(due -> run.offer(Fault.Aim.LEAVER, leaver))
                .then(leaver.delay(MAX_LAG));
    }

    private void stopped(Instance instance, long took) {
        Supplier<String> detail = () -> instance + " took " + took + " ms from " + instance.leftAt;
        run.audit.check(
                "a stop ends within 25 s",
                took <= 25_100,
                detail,
                unless("it was paused", () -> instance.pausedUntil >= instance.leftAt));
        run.audit.check(
                "a stop waits only for its work",
                took
                        <= (run.plan.has(Feature.LEASES)
                                        || run.plan.has(Feature.JOBS)
                                        || run.plan.has(Feature.BACKPRESSURE)
                                ? 9_000
                                : 3_000),
                detail,
                unless("it or a peer was struck", () -> timeline.instances.stream()
                        .anyMatch(other -> other.exitedAt
                                        >= instance.leftAt
                                                - (run.plan.has(Feature.LEASES) || run.plan.has(Feature.JOBS)
                                                        ? Timeline.RECOVERY
                                                        : 0)
                                && !timeline.isHealthy(other, instance.leftAt))),
                upTo(
                        "its atomic calls waited for a majority",
                        () -> run.plan.has(Feature.ATOMIC_MAPS)
                                && took <= 13_000
                                && run.voters
                                        .unlessMinoritySince(instance.leftAt)
                                        .applies()
                                        .getAsBoolean()),
                unless("no other member stayed", () -> timeline.servingSince(instance.leftAt)
                        .isEmpty()));
        cluster.stop(instance.host);
        exit(instance, timeline.now());
    }

    private void kill(Instance instance, Fault.Kind kind) {
        instance.wasKilled = true;
        instance.leftAt = Math.min(instance.leftAt, timeline.now());
        timeline.add(Fault.Kind.KILL, 0, instance.host);
        long unsynced = kind == Fault.Kind.POWER_CUT ? 1_500 : 50;
        long stored =
                instance.pausedUntil + unsynced >= timeline.now() ? instance.startedAt : timeline.now() - unsynced;
        if (kind == Fault.Kind.POWER_CUT) {
            cluster.faults().cutPower(instance.host);
        } else {
            cluster.crash(instance.host);
        }
        if (kind == Fault.Kind.LOSE_DISK && run.plan.has(Feature.STORAGE)) {
            cluster.disk(instance.host).wipe();
            exit(instance, -1);
        } else {
            exit(instance, run.plan.has(Feature.SYNC_ALWAYS) ? timeline.now() : stored);
            instance.hasCompleteDisk &= kind != Fault.Kind.POWER_CUT || run.plan.has(Feature.SYNC_ALWAYS);
        }
    }

    private void exit(Instance instance, long storedUntil) {
        instance.exitedAt = timeline.now();
        if (run.plan.has(Feature.STORAGE)) {
            instance.storedUntil =
                    timeline.hadFullDisk(instance.host) ? Math.min(storedUntil, instance.startedAt) : storedUntil;
            instance.hasCompleteDisk = storedUntil >= 0 && !timeline.hadFullDisk(instance.host);
        }
        instance.exited.tryEmitEmpty().orThrow();
    }

    private Mono<Instance> current(int host) {
        return Mono.defer(() -> Mono.justOrEmpty(timeline.instances.stream()
                .filter(instance -> instance.host == host && instance.isRunning())
                .findAny()));
    }

    private Mono<Long> delay(long millis) {
        return Mono.delay(Duration.ofMillis(millis), cluster.scheduler());
    }
}
