package dev.grapevine.simulation;

import dev.grapevine.protocol.NodeSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Takes one member, the subject, through its lifecycle, and injects a fault into it or its peer in a given phase. Member
 * 0, the witness, has the initial data and never stops. It is healthy unless it is itself the peer.
 */
@NullMarked
final class LifecycleScenario {

    enum Phase {
        UNLINKED,
        LINKED,
        SYNCING,
        SERVING,
        LEAVE_ANNOUNCED,
        DRAINING,
        HANDING_OVER
    }

    private enum Fault {
        NONE,
        CRASH,
        PAUSE,
        PARTITION,
        HEAL,
        PEER_CRASH,
        PEER_PAUSE,
        PEER_PARTITION,
        PEER_HEAL
    }

    private enum Peer {
        ONLY_OTHER_MEMBER,
        SYNCING,
        SERVING,
        DRAINING,
        HANDING_OVER
    }

    private enum Ending {
        STOP,
        SPRING,
        STOP_AND_KILL,
        SPRING_AND_KILL
    }

    /** Each adds to the previous one. Writes make a member redial, which would hide the faults of topics. */
    enum Load {
        TOPICS,
        WRITES_AND_JOBS,
        LEASES
    }

    /** What a member's handlers do when its drain begins. */
    enum Handlers {
        IDLE,
        SLOW,
        STUCK
    }

    /** The lengths are pairwise coprime, so that the remainders of this many consecutive seeds give each combination. */
    static final int CELLS = Fault.values().length * Peer.values().length * Ending.values().length;

    private static final Duration OUTAGE = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final OverlayMode mode;
    private final Phase phase;
    private final Fault fault;
    private final Peer peerPhase;
    private final Ending ending;
    private final Load load;
    private final Handlers handlers;
    private final SimulationRandom random;
    private final SimulatedCluster cluster;
    private final LifecycleLedger ledger;
    private final LifecycleMember witness;
    private final List<LifecycleMember> members = new ArrayList<>();
    private final List<Partition> partitions = new ArrayList<>();
    private @Nullable LifecycleMember isolated;

    LifecycleScenario(Phase phase, long seed) {
        this(phase, seed, OverlayMode.MESH);
    }

    LifecycleScenario(Phase phase, long seed, OverlayMode mode) {
        this.mode = mode;
        this.phase = phase;
        random = SimulationRandom.derive(seed, phase.name());
        fault = select(Fault.values(), seed);
        peerPhase = select(Peer.values(), seed);
        ending = select(Ending.values(), seed);
        load = select(Load.values(), random.nextLong());
        handlers = selectHandlers();
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(1)
                .seed(seed)
                .settings(mode.apply(NodeSettings.defaults(), mode.members(2), seed / Ending.values().length))
                .latency(Duration.ofMillis(5), Duration.ofMillis(2))
                .replay(Seeds.replay("LifecycleSimulationTest", seed));
        cluster = (load == Load.LEASES ? builder.expectedMembers(3) : builder).start();
        cluster.faults().bandwidth(500_000); // so that a sync has a middle
        ledger = new LifecycleLedger(cluster, mode);
        witness = new LifecycleMember(cluster, ledger, load);
        members.add(witness);
    }

    private static <T> T select(T[] values, long number) {
        return values[Math.floorMod(number, values.length)];
    }

    private Handlers selectHandlers() {
        if (isKilled()) {
            return phase == Phase.HANDING_OVER ? Handlers.SLOW : Handlers.STUCK;
        }
        Handlers any = select(Handlers.values(), random.nextLong());
        return any == Handlers.IDLE && phase == Phase.DRAINING ? Handlers.SLOW : any;
    }

    private boolean isKilled() {
        return ending == Ending.STOP_AND_KILL || ending == Ending.SPRING_AND_KILL;
    }

    void run() {
        try {
            cluster.await(witness.node.ready().then(ledger.fill()), TIMEOUT);
            addBystanders();
            LifecycleMember subject = phase.compareTo(Phase.SERVING) < 0 ? faultWhileJoining() : faultWhileLeaving();
            await("the subject's exit", () -> !subject.isRunning());
            members.forEach(LifecycleMember::endRequests);
            await("the end of the fault", () -> members.stream()
                    .noneMatch(member -> member.isRunning() && (member.isStopping() || ledger.isFaulty(member.index))));
            while (load != Load.TOPICS
                    && witness.isRunning()
                    && members.stream().filter(LifecycleMember::isRunning).count() < 2) {
                addReady(); // a minority, or the last copy, runs the jobs of a lost member only after 5 minutes
            }
            ledger.audit();
            checkInterruptedJob(subject);
        } catch (SimulationFailure failure) {
            throw new AssertionError(this + ": " + ledger.violations(), failure);
        }
        if (!ledger.violations().isEmpty()) {
            throw cluster.failure(this + ": " + ledger.violations());
        }
    }

    private void addBystanders() {
        if (mode != OverlayMode.MESH) {
            IntStream.range(1, mode.members(1)).forEach(member -> addReady());
            cluster.advance(Duration.ofSeconds(15)); // until the links outside the views have closed
        }
    }

    private LifecycleMember faultWhileJoining() {
        cluster.advance(Duration.ofSeconds(1)); // so that the initial data is older on every clock
        LifecycleMember peer = addPeer();
        drainIfPlanned(peer);
        LifecycleMember subject = add();
        subject.beginRequests();
        awaitPhase(subject, phase);
        if (fault == Fault.HEAL || fault == Fault.PEER_HEAL) {
            isolate(target(subject, peer));
            cluster.advance(Duration.ofMillis(random.nextLong(8_000)));
        }
        inject(subject, peer);
        await("the subject's readiness", () -> !subject.isRunning() || subject.isReady());
        if (peerPhase == Peer.ONLY_OTHER_MEMBER) {
            addReady(); // its only source may be incomplete
        }
        subject.occupy(handlers, random.nextBoolean());
        cluster.advance(Duration.ofSeconds(1));
        stop(subject);
        return subject;
    }

    private LifecycleMember faultWhileLeaving() {
        LifecycleMember subject = addReady();
        subject.beginRequests();
        subject.occupy(handlers, random.nextBoolean());
        cluster.advance(Duration.ofSeconds(2));
        LifecycleMember peer = addPeer();
        if (fault == Fault.HEAL || fault == Fault.PEER_HEAL) {
            isolate(target(subject, peer));
            cluster.advance(OUTAGE);
        }
        drainIfPlanned(peer);
        if (phase == Phase.SERVING) {
            inject(subject, peer);
            cluster.advance(Duration.ofMillis(500));
            stop(subject);
        } else {
            stop(subject);
            awaitPhase(subject, phase);
            inject(subject, peer);
        }
        return subject;
    }

    private LifecycleMember addPeer() {
        if (peerPhase == Peer.ONLY_OTHER_MEMBER) {
            return witness;
        }
        LifecycleMember peer = add();
        awaitPhase(peer, peerPhase == Peer.SYNCING ? Phase.SYNCING : Phase.SERVING);
        peer.beginRequests();
        if (peerPhase != Peer.SYNCING) {
            peer.occupy(peerPhase == Peer.DRAINING ? Handlers.STUCK : Handlers.IDLE, false);
            cluster.advance(Duration.ofSeconds(3));
        }
        return peer;
    }

    private void drainIfPlanned(LifecycleMember peer) {
        if (peerPhase == Peer.DRAINING) {
            peer.stop(random.nextBoolean());
            cluster.advance(Duration.ofMillis(random.nextLong(100)));
        }
    }

    private void stop(LifecycleMember subject) {
        subject.stop(ending == Ending.SPRING || ending == Ending.SPRING_AND_KILL);
        if (isKilled()) {
            after(Duration.ofSeconds(10), subject::kill);
        }
    }

    private void inject(LifecycleMember subject, LifecycleMember peer) {
        if (peerPhase == Peer.HANDING_OVER) {
            peer.stop(false);
        }
        if (phase != Phase.UNLINKED && phase != Phase.LINKED) {
            cluster.advance(Duration.ofMillis(random.nextLong(12))); // about a round trip
        }
        LifecycleMember target = target(subject, peer);
        switch (fault) {
            case NONE -> {}
            case CRASH, PEER_CRASH -> target.kill();
            case PAUSE, PEER_PAUSE -> {
                target.pause(OUTAGE);
                after(OUTAGE, () -> ledger.recovered(target.index));
            }
            case PARTITION, PEER_PARTITION -> {
                isolate(target);
                after(OUTAGE, () -> heal(target));
            }
            case HEAL, PEER_HEAL -> heal(target);
        }
    }

    private LifecycleMember target(LifecycleMember subject, LifecycleMember peer) {
        return fault.name().startsWith("PEER") ? peer : subject;
    }

    private void isolate(LifecycleMember target) {
        isolated = target;
        ledger.failed(target.index);
        members.forEach(this::separate);
    }

    private void separate(LifecycleMember member) {
        if (isolated != null && isolated.index != member.index) {
            partitions.add(cluster.partition(Set.of(isolated.index), Set.of(member.index)));
        }
    }

    private void heal(LifecycleMember target) {
        isolated = null;
        partitions.forEach(Partition::heal);
        ledger.recovered(target.index);
    }

    /** A job's first crash delays nothing, and its second by 30 s. So one real crash shows whether the kill counted. */
    private void checkInterruptedJob(LifecycleMember subject) {
        // A peer that misses the announcement, or fails as the job's new owner, cannot be told from a crash.
        if (!subject.wasKilledWithJobAfterLeave() || (fault != Fault.NONE && fault != Fault.CRASH)) {
            return;
        }
        cluster.advance(OUTAGE); // so that the next worker does not become the owner
        AtomicInteger attempts = new AtomicInteger();
        LifecycleMember next = addReady();
        subject.longJobs(next.node)
                .work(job -> Mono.fromRunnable(attempts::incrementAndGet).then(Mono.never()))
                .subscribe();
        await("the retry of the interrupted job", () -> attempts.get() == 1);
        subject.longJobs(witness.node)
                .work(job -> Mono.fromRunnable(attempts::incrementAndGet))
                .subscribe();
        addReady(); // so that the witness does not hold the last copy after the crash
        cluster.advance(Duration.ofSeconds(1));
        next.kill();
        if (!cluster.runUntil(() -> attempts.get() == 2, Duration.ofSeconds(29))) {
            ledger.violated("a kill after a leave is not the job's crash", "the job backs off after one real crash");
        }
    }

    private LifecycleMember add() {
        cluster.grow(cluster.size() + 1);
        LifecycleMember member = new LifecycleMember(cluster, ledger, load);
        members.add(member);
        separate(member);
        return member;
    }

    private LifecycleMember addReady() {
        LifecycleMember member = add();
        awaitPhase(member, Phase.SERVING);
        return member;
    }

    private void awaitPhase(LifecycleMember member, Phase awaited) {
        await(awaited + " of node " + member.index, () -> !member.isRunning() || member.hasReached(awaited));
    }

    private void await(String what, BooleanSupplier condition) {
        if (!condition.getAsBoolean() && !cluster.runUntil(condition, TIMEOUT)) {
            throw cluster.failure("timed out waiting for " + what);
        }
    }

    private void after(Duration delay, Runnable action) {
        Mono.delay(delay, cluster.scheduler()).subscribe(tick -> action.run(), cluster::broken);
    }

    @Override
    public String toString() {
        return "%s, %s, fault %s, peer %s, %s, load %s, handlers %s"
                .formatted(mode, phase, fault, peerPhase, ending, load, handlers);
    }
}
