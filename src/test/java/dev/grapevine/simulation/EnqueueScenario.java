package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.EnqueueLedger.Entry;
import dev.grapevine.simulation.EnqueueLedger.Kind;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import reactor.core.publisher.Mono;

/** A simulated cluster in which all members enqueue and work, through deploys and, unless it is graceful, faults. */
final class EnqueueScenario {

    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final Duration STEP = Duration.ofMillis(400);

    final EnqueueLedger ledger;

    private final SimulatedCluster cluster;
    private final SimulationRandom random;
    private final boolean isGraceful;
    private final boolean usesSend;
    private final boolean hasStorage;
    private final Duration skew;
    private boolean isOutage;
    private boolean isFixed;

    EnqueueScenario(long seed, boolean isGraceful, boolean usesSend, OverlayMode mode) {
        this.random = SimulationRandom.derive(seed, "jobs");
        this.ledger = new EnqueueLedger(isGraceful);
        this.isGraceful = isGraceful;
        this.usesSend = usesSend;
        this.hasStorage = random.nextBoolean();
        this.skew = Duration.ofSeconds(random.nextInt(8) == 0 ? 90 : random.nextInt(4));
        int members = mode.members(2 + random.nextInt(3));
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .clockSkew(skew)
                .encoding(seed % 10 == 0)
                .replay(Seeds.replay("EnqueueSimulationTest", seed));
        if (random.nextInt(4) == 0) {
            builder.expectedMembers(members);
        }
        mode.apply(builder);
        this.cluster = OldCluster.startInSomeSeeds(hasStorage ? builder.storage(SyncPolicy.EVERY_SECOND) : builder);
        cluster.onStart(
                (index, node) -> queue(index).work(4, job -> work(index, job)).subscribe());
        converge();
    }

    private WorkQueue<String> queue(int member) {
        return cluster.node(member).queue("jobs", Codecs.utf8());
    }

    private Mono<Void> work(int member, Job<String> job) {
        Entry entry = ledger.started(job.value(), job.id(), cluster.time());
        if ((entry.kind == Kind.BROKEN && !isFixed) || (entry.kind == Kind.FLAKY && job.attempt() < 3)) {
            return Mono.error(new IllegalStateException("bug"));
        } else if (isOutage && entry.kind != Kind.BROKEN) {
            return Mono.error(new IllegalStateException("outage"));
        }
        Duration time = Duration.ofMillis(random.nextInt(20) == 0 ? 8_000 : random.nextInt(600));
        return Mono.delay(
                        time,
                        cluster.context()
                                .network()
                                .hosts()
                                .get(member)
                                .process()
                                .parallel())
                .doOnNext(tick -> ledger.completed(entry))
                .then();
    }

    void run() {
        for (int episode = 0; episode < 3; episode++) {
            load(3);
            int victim = random.nextInt(cluster.size());
            switch (isGraceful ? 0 : random.nextInt(hasStorage ? 7 : 6)) {
                case 0 -> deploy(victim);
                case 1 -> crash(victim);
                case 2, 3 -> partition(victim);
                case 4 -> pause(victim);
                case 5 -> outage(victim);
                default -> killAll();
            }
            converge();
        }
        settle();
    }

    /** Spring leaves first, and goes on enqueuing until its web server has stopped. */
    private void deploy(int member) {
        if (random.nextBoolean()) {
            cluster.node(member).leave().subscribe();
            load(2);
        }
        burst(member);
        cluster.stop(member);
        cluster.await(cluster.node(member).stop(), LIMIT);
        replace(member);
    }

    private void crash(int member) {
        burst(member);
        cluster.crash(member);
        replace(member);
    }

    private void replace(int member) {
        if (!hasStorage && !isGraceful) {
            ledger.ended(cluster.origin(member));
        }
        load(random.nextInt(10));
        cluster.replace(member);
    }

    private void partition(int member) {
        Set<Integer> side = IntStream.range(0, cluster.size())
                .filter(index -> index == member || (index > 1 && member < 2 && random.nextBoolean()))
                .boxed()
                .collect(Collectors.toSet());
        Set<Integer> rest = IntStream.range(0, cluster.size())
                .filter(index -> !side.contains(index))
                .boxed()
                .collect(Collectors.toSet());
        burst(member);
        switch (random.nextInt(3)) {
            case 0 -> cluster.partition(side, rest);
            case 1 -> cluster.partitionOneWay(side, rest);
            default -> cluster.faults().reject(side, rest);
        }
        load(random.nextInt(70));
        switch (random.nextInt(4)) {
            case 0 -> crash(random.nextInt(cluster.size()));
            case 1 -> deploy(random.nextInt(cluster.size()));
            default -> load(1);
        }
    }

    private void pause(int member) {
        burst(member);
        int steps = 1 + random.nextInt(100);
        cluster.stall(member, STEP.multipliedBy(steps));
        load(steps + 2);
    }

    private void outage(int member) {
        isOutage = true;
        cluster.faults().loss(0.05).reordering(0.05);
        load(10);
        crash(member);
        isOutage = false;
    }

    private void killAll() {
        burst(0);
        IntStream.range(0, cluster.size()).forEach(cluster::crash);
        IntStream.range(0, cluster.size()).forEach(this::replace);
    }

    private void load(int steps) {
        for (int i = 0; i < steps; i++) {
            enqueue(random.nextInt(cluster.size()));
            cluster.advance(STEP);
        }
    }

    /** Returns while jobs are on the wire, waiting and running. */
    private void burst(int member) {
        for (int i = 0; i < 12; i++) {
            enqueue(member);
        }
        cluster.advance(Duration.ofNanos(random.nextLong(random.nextBoolean() ? 8_000_000 : 800_000_000)));
    }

    private void enqueue(int member) {
        if (!cluster.isRunning(member)) {
            return;
        }
        Kind kind = usesSend || random.nextBoolean() ? Kind.PLAIN : KINDS.get(random.nextInt(KINDS.size()));
        Duration delay =
                switch (kind) {
                    case DELAYED, DELAYED_ORDERED -> Duration.ofMillis(random.nextInt(20_000));
                    case DUPLICATED -> skew.plusSeconds(10); // it must exist when the second member enqueues it
                    case CANCELLED -> skew.plusSeconds(15);
                    default -> Duration.ZERO;
                };
        Entry entry = ledger.add(kind, cluster.time().plus(delay).minus(skew).minusMillis(1));
        JobOptions options = JobOptions.defaults().withDelay(delay);
        if (kind == Kind.DUPLICATED) {
            options = options.withId("job/" + entry.number);
            enqueue((member + 1) % cluster.size(), entry, options);
        }
        enqueue(member, entry, options);
    }

    private void enqueue(int member, Entry entry, JobOptions options) {
        Grapevine node = cluster.node(member);
        QueueOptions<String> queueOptions =
                QueueOptions.<String>defaults().withKey(job -> entry.hasKey() ? "key" : null);
        WorkQueue<String> queue = node.queue(
                "jobs", Codecs.utf8(), entry.kind == Kind.BROKEN ? queueOptions.withMaxAttempts(3) : queueOptions);
        String value = String.valueOf(entry.number);
        if (usesSend) {
            queue.send(value).onErrorComplete().subscribe();
            ledger.accepted(entry, EnqueueLedger.SENT, null);
            return;
        }
        queue.enqueue(value, options)
                .doOnNext(id ->
                        ledger.accepted(entry, id, isAlone(node) ? node.self().origin() : null))
                .filter(id -> entry.isToBeCancelled())
                .flatMap(id -> queue(random.nextInt(cluster.size())).cancel(id))
                .doOnNext(isCancelled -> entry.isCancelled = isCancelled && !entry.hasKey())
                .onErrorComplete()
                .subscribe();
    }

    private static boolean isAlone(Grapevine node) {
        return node.members().stream()
                .allMatch(member -> member.id().equals(node.self().id()));
    }

    private ReplicatedMap<?, ?> store(int member) {
        return cluster.node(member).map(JobFormat.STORE, Codecs.bytes(), Codecs.bytes());
    }

    /** Without storage, a job survives the loss of one member, so the next one must wait for the repair. */
    private void converge() {
        cluster.heal();
        cluster.awaitMembership(LIMIT);
        for (int member = 0; member < cluster.size(); member++) {
            cluster.await(cluster.node(member).ready().then(store(member).awaitConverged(LIMIT)), LIMIT);
        }
        ledger.converged();
    }

    private void settle() {
        await(
                () -> IntStream.range(0, cluster.size())
                        .allMatch(member -> queue(member).backlog() == 0),
                "calls remain");
        List<DeadJob<String>> dead = deadLetters();
        ledger.account(dead);
        isFixed = true;
        for (DeadJob<String> letter : dead) {
            Boolean isRetried =
                    cluster.await(queue(random.nextInt(cluster.size())).retry(letter.id()), LIMIT);
            ledger.check(Boolean.TRUE.equals(isRetried), letter + " could not be retried");
        }
        ledger.check(deadLetters().isEmpty(), "dead letters remain after their retry");
        ledger.account(List.of());
    }

    /** Takes a minute of virtual time, after which the states and releases that nothing refers to are removed. */
    void awaitEmptyStore() {
        await(() -> store(0).size() == 0, "entries remain in the store");
    }

    private List<DeadJob<String>> deadLetters() {
        await(
                () -> IntStream.range(0, cluster.size())
                        .allMatch(member -> isIdle(queue(member).stats())),
                "jobs remain");
        converge();
        return cluster.await(queue(random.nextInt(cluster.size())).deadJobs().collectList(), LIMIT);
    }

    private static boolean isIdle(QueueStats stats) {
        return stats.waiting() + stats.delayed() + stats.retrying() == 0;
    }

    private void await(BooleanSupplier condition, String problem) {
        for (Duration end = cluster.time().plus(LIMIT); !condition.getAsBoolean(); ) {
            if (cluster.time().compareTo(end) > 0) {
                throw cluster.failure(problem + ": " + cluster.node(0).queueStats());
            }
            cluster.advance(Duration.ofSeconds(1));
        }
    }
}
