package dev.grapevine.swarm;

import static dev.grapevine.swarm.Feature.BACKPRESSURE;
import static dev.grapevine.swarm.Feature.CLOCK_SKEW;
import static dev.grapevine.swarm.Feature.EXPECTED_MEMBERS;
import static dev.grapevine.swarm.Feature.JOBS;
import static dev.grapevine.swarm.Feature.LEASES;
import static dev.grapevine.swarm.Feature.LOW_MAX_PEERS;
import static dev.grapevine.swarm.Feature.MAPS;
import static dev.grapevine.swarm.Feature.OLD_CLUSTER;
import static dev.grapevine.swarm.Feature.REQUESTS;
import static dev.grapevine.swarm.Feature.STORAGE;
import static dev.grapevine.swarm.Feature.SYNC_ALWAYS;
import static dev.grapevine.swarm.Feature.TOPICS;
import static dev.grapevine.swarm.Feature.TTL;
import static dev.grapevine.swarm.Feature.ZONES;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import dev.grapevine.simulation.SimulationFailure;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.PastWriters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Executes one plan: load under faults, silence, an audit, load on the healed cluster, and another audit. */
final class SwarmRun {

    /** How long a burst precedes the start and the end of a fault, so that calls are in flight then. */
    static final long BURST_LEAD = 10;

    private record Target(Fault.Aim aim, Instance instance) {}

    final Plan plan;
    final SimulatedCluster cluster;
    final Timeline timeline;
    final Clocks clocks;
    final Audit audit = new Audit();
    final VoterModel voters;
    final ContactModel contacts;

    /** A defect for the checkers to find: readers use their leases for this much longer than writers assume. */
    Duration leaseExcess = Duration.ZERO;

    private final SeedModel seeds;
    private final List<Workload> workloads = new ArrayList<>();
    private final Sinks.Many<Long> bursts = Sinks.many().multicast().directBestEffort();
    private final Sinks.Many<Target> targets = Sinks.many().multicast().directBestEffort();
    private boolean isLoaded = true;
    private long restingUntil;

    SwarmRun(Plan plan) {
        this(plan, plan.has(SYNC_ALWAYS) ? SyncPolicy.ALWAYS : SyncPolicy.CONFIRMED);
    }

    /** A weaker policy than the plan's is a defect for the checkers to find. */
    SwarmRun(Plan plan, SyncPolicy policy) {
        this.plan = plan;
        cluster = startCluster(policy);
        timeline = new Timeline(cluster, plan);
        clocks = new Clocks(cluster, plan, timeline);
        seeds = new SeedModel(plan, timeline);
        voters = new VoterModel(plan, timeline, seeds);
        contacts = new ContactModel(timeline, SeedModel.hosts(plan));
        Flux.interval(Duration.ofMillis(VoterModel.SAMPLE), cluster.scheduler())
                .subscribe(tick -> sample(), this::fail);
        workloads.add(new MembershipWorkload(this));
        use(plan.has(TOPICS) || plan.has(BACKPRESSURE), TopicWorkload::new);
        use(plan.has(MAPS), MapWorkload::new);
        use(plan.has(TTL), ExpiryWorkload::new);
        use(plan.has(REQUESTS), RequestWorkload::new);
        use(plan.has(JOBS), JobWorkload::new);
        use(plan.has(LEASES), LeaseWorkload::new);
        use(plan.has(Feature.LATEST_READS), LatestReadWorkload::new);
        use(plan.has(Feature.HIBERNATE_CACHE), HibernateWorkload::new);
        use(plan.has(Feature.RATE_LIMITS), RateLimitWorkload::new);
        use(plan.has(Feature.CONFIRMED_WRITES), ConfirmedWriteWorkload::new);
        use(plan.has(Feature.CAUSAL_TOPICS), CausalTopicWorkload::new);
        use(plan.has(Feature.BROWSER_STREAMS), BrowserStreamWorkload::new);
        use(plan.has(Feature.SESSIONS), SessionWorkload::new);
        use(plan.has(Feature.SPRING_CACHES), SpringCacheWorkload::new);
        use(plan.has(Feature.ATOMIC_MAPS), AtomicMapWorkload::new);
    }

    private void use(boolean isUsed, Function<SwarmRun, Workload> workload) {
        if (isUsed) {
            workloads.add(workload.apply(this));
        }
    }

    private SimulatedCluster startCluster(SyncPolicy policy) {
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(plan.members() + 1)
                .seed(plan.seed())
                .latency(Duration.ofMillis(1), Duration.ofMillis(2))
                .clockSkew(Duration.ofMillis(clockSkew()));
        if (plan.has(Feature.CHANGING_SEEDS)) {
            builder.seedProviders(host -> () -> Mono.fromSupplier(() -> seeds.addresses()));
        } else {
            builder.seedMembers(SeedModel.hosts(plan));
        }
        if (plan.has(EXPECTED_MEMBERS)) {
            builder.expectedMembers(plan.members());
        }
        if (plan.has(ZONES)) {
            builder.zones("a", "b");
        }
        if (plan.has(STORAGE)) {
            builder.storage(policy);
        }
        if (plan.has(BACKPRESSURE)) {
            builder.backlogBytes(TopicWorkload.BACKLOG_BYTES);
        }
        NodeSettings settings = NodeSettings.defaults();
        if (plan.has(LOW_MAX_PEERS)) {
            settings =
                    settings.withOverlay(overlay -> overlay.withMaxPeers(4).withViews(views -> views.withViews(4, 12)));
        }
        if (plan.has(Feature.SHORT_LOG)) {
            settings = settings.withAntiEntropy(stores -> stores.withLogBytes(2_048));
        }
        builder.settings(settings);
        SimulatedCluster started = builder.start();
        started.crash(plan.members()); // the spare host, which must exist so that partitions include it
        if (plan.has(STORAGE) && plan.has(OLD_CLUSTER)) {
            started.crash(0);
            // Stores prune their past writers at 8,192.
            started.disk(0).restore(new PastWriters(plan.seed() % 16 == 0 ? 8_190 : 300).files("simulated"));
            started.restart(0);
        }
        return started;
    }

    long clockSkew() {
        return plan.has(CLOCK_SKEW) ? 4_000 : 5;
    }

    boolean hasPartialViews() {
        return plan.has(LOW_MAX_PEERS) && plan.members() > 4;
    }

    SwarmRun execute() {
        try {
            cluster.onStart((host, node) -> start(new Instance(cluster, host)));
            plan.faults().stream()
                    .filter(fault -> fault.aim() == Fault.Aim.NONE)
                    .flatMapToLong(fault -> LongStream.of(fault.at(), fault.at() + fault.duration()))
                    .forEach(at -> burstAfter(Math.max(0, at - BURST_LEAD)));
            cluster.await(new FaultInjector(this).play(), Duration.ofMinutes(30));
            verifyAfterSilence(Duration.ofSeconds(32)); // no later traffic may be needed to reveal a loss
            isLoaded = true;
            LongStream.of(0, 700, 1_400).forEach(this::burstAfter);
            cluster.advance(Duration.ofSeconds(2));
            verifyAfterSilence(Duration.ofSeconds(8));
        } catch (SimulationFailure failure) {
            audit.check(
                    "the simulator's invariants hold",
                    false,
                    () -> failure.getMessage().lines().findFirst().orElseThrow());
        } finally {
            workloads.forEach(Workload::close);
        }
        return this;
    }

    private void start(Instance instance) {
        timeline.instances.add(instance);
        sample();
        offer(Fault.Aim.JOINER, instance);
        instance.node.ready().subscribe(null, stopped -> {}, () -> {
            instance.readyAt = timeline.now();
            offer(Fault.Aim.JOINER, instance);
            // A generator for each, so that shrinking away one workload does not change the others.
            workloads.forEach(workload -> load(
                    instance,
                    workload,
                    SimulationRandom.derive(plan.seed(), workload.getClass().getSimpleName() + instance.host)));
        });
        workloads.forEach(workload -> workload.start(instance));
    }

    private void sample() {
        contacts.sample();
        voters.sample();
    }

    private void load(Instance instance, Workload workload, SimulationRandom random) {
        Mono.defer(() -> instance.delay(random.nextLong((plan.has(Feature.BUSY) ? 600L : 1_600L) * plan.members())))
                .repeat(() -> instance.makesCalls)
                .mergeWith(
                        bursts.asFlux().startWith(0L).flatMap(burst -> instance.delay(random.nextLong(2 * BURST_LEAD))))
                .filter(due -> isLoaded && timeline.now() >= restingUntil && instance.makesCalls)
                .subscribe(due -> workload.act(instance, random), this::fail);
    }

    /** Suspends the load, and completes when it resumes. */
    Mono<Long> rest(long millis) {
        restingUntil = timeline.now() + millis;
        return Mono.delay(Duration.ofMillis(millis), cluster.scheduler());
    }

    /** Ends the load on an instance that is about to stop. */
    void makeLastCalls(Instance instance) {
        if (plan.has(Feature.BUSY) && instance.readyAt <= timeline.now()) {
            SimulationRandom random = SimulationRandom.derive(plan.seed(), "last calls of " + instance);
            workloads.forEach(workload -> workload.actLast(instance, random));
        }
        instance.makesCalls = false;
    }

    void runDestroyMethods(Instance instance) {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "destroy methods of " + instance);
        workloads.forEach(workload -> workload.destroy(instance, random));
    }

    /** Announces that an instance matters at this moment, so that a fault can strike it. */
    void offer(Fault.Aim aim, Instance instance) {
        targets.tryEmitNext(new Target(aim, instance));
    }

    Flux<Instance> targets(Fault.Aim aim) {
        return targets.asFlux().filter(target -> target.aim == aim).map(Target::instance);
    }

    /** Has every workload make one call on every instance. */
    void burstAfter(long millis) {
        Mono.delay(Duration.ofMillis(millis), cluster.scheduler()).subscribe(bursts::tryEmitNext);
    }

    private void verifyAfterSilence(Duration silence) {
        isLoaded = false;
        cluster.advance(silence);
        workloads.forEach(Workload::verify);
        workloads.forEach(Workload::verifyCalls);
    }

    void fail(Throwable error) {
        audit.check(
                "no stream fails",
                false,
                () -> error + " at " + timeline.now() + " in "
                        + Stream.of(error.getStackTrace()).limit(3).toList());
    }
}
