package dev.grapevine.simulation;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import reactor.core.publisher.Flux;

/** One seeded run on default settings: writes, crashes, power cuts, disk faults and operators' interventions. */
final class StorageScenario {

    private static final Duration DEADLINE = Duration.ofSeconds(90);

    private final SimulationRandom random;
    private final SimulatedCluster cluster;
    private final DurabilityChecker checker;
    private final StorageWorkload workload;
    private final Map<Integer, Map<String, byte[]>> backups = new HashMap<>();
    private final Set<Integer> mayBeDamaged = new HashSet<>();
    private int snapshots;
    private int interruptions;
    private boolean damageReported;

    /** The members use one policy, and are checked against the promise of another if a test wants them to fail. */
    StorageScenario(long seed, SyncPolicy used, SyncPolicy promised) {
        this.random = SimulationRandom.derive(seed, "scenario");
        this.cluster = SimulatedCluster.builder()
                .members(random.nextInt(80) == 0 ? 10 : random.nextInt(3) == 0 ? 1 : 3)
                .seed(seed)
                .storage(used)
                .encoding(seed % 4 == 0)
                .observers(Observer::new)
                .replay(Seeds.replay("StorageSimulationTest", seed))
                .start();
        this.checker = new DurabilityChecker(cluster);
        this.workload = new StorageWorkload(cluster, checker, SimulationRandom.derive(seed, "writes"), promised);
    }

    StorageScenario run() {
        cluster.awaitMembership(DEADLINE);
        for (int round = 0; round < 2; round++) {
            if (random.nextInt(50) == 0) {
                workload.writeLargeValues(anyMember());
            }
            for (int episode = random.nextInt(2, 6); episode > 0; episode--) {
                write(random.nextInt(4, 16));
                if (random.nextBoolean()) {
                    disturb(anyMember());
                    write(random.nextInt(1, 8));
                }
                fail(anyMember());
            }
            meet();
        }
        cluster.faults().cutAllPower();
        meet();
        return this;
    }

    int snapshots() {
        return snapshots;
    }

    int interruptions() {
        return interruptions;
    }

    boolean damageReported() {
        return damageReported;
    }

    int restored() {
        return checker.restored();
    }

    long traceHash() {
        return cluster.traceHash();
    }

    /** Writes in bursts, which share a sync, and with pauses, in which {@code EVERY_SECOND} syncs. */
    private void write(int count) {
        for (int i = 0; i < count; i++) {
            workload.write();
            cluster.advance(upTo(random.nextInt(8) == 0 ? 1000 : random.nextBoolean() ? 20 : 1));
        }
    }

    private void disturb(int member) {
        switch (random.nextInt(5)) {
            case 0 -> cluster.faults().clock(member, upTo(50_000).negated());
            case 1 -> cluster.partition(Set.of(member), others(member));
            case 2, 3 -> disturbDisk(member);
            default -> backups.put(member, cluster.disk(member).copy());
        }
    }

    private Set<Integer> others(int member) {
        Set<Integer> others = new TreeSet<>(shuffledMembers());
        others.remove(member);
        return others;
    }

    private void disturbDisk(int member) {
        if (!workload.isBound(member)) {
            return; // the faults are for a running member; crashLoop interrupts starts
        }
        workload.diskFault(member);
        SimulatedDisk disk = cluster.disk(member);
        switch (random.nextInt(4)) {
            case 0 -> disk.latency(upTo(300));
            case 1 -> disk.stall(upTo(3000));
            case 2 ->
                disk.capacity(random.nextInt(2000)
                        + disk.copy().values().stream()
                                .mapToLong(file -> file.length)
                                .sum());
            default -> disk.failNextSync();
        }
    }

    private void fail(int member) {
        if (random.nextInt(10) == 0) {
            crashLoop(member);
            return;
        }
        Runnable fault = fault(member);
        int completed = workload.completed();
        workload.write();
        switch (random.nextInt(3)) {
            case 0 -> fault.run();
            case 1 -> {
                cluster.runUntil(() -> workload.completed() > completed, Duration.ofMillis(50));
                fault.run();
            }
            default -> interrupt(member, random.nextInt(1, 5), fault);
        }
        write(random.nextInt(4));
        for (int down : shuffledMembers()) {
            if (!cluster.isRunning(down) && random.nextInt(5) > 0) {
                replaceFiles(down);
                restart(down);
                write(random.nextInt(3));
            }
        }
    }

    private Runnable fault(int member) {
        return switch (random.nextInt(4)) {
            case 0 -> () -> cluster.crash(member);
            case 1 -> () -> cluster.faults().cutPower(member);
            default -> () -> cluster.faults().cutAllPower();
        };
    }

    private void interrupt(int member, int calls, Runnable fault) {
        cluster.disk(member).interruptAfter(calls, () -> {
            interruptions++;
            fault.run();
        });
    }

    /**
     * Each start begins a log, so a crash loop causes snapshots, and interrupts them and the starts. The member is cut
     * off meanwhile: rumors of so many epochs can reach a joiner out of order, which the membership invariants forbid.
     */
    private void crashLoop(int member) {
        Partition firewall = cluster.faults().reject(Set.of(member), others(member));
        Runnable cut = () -> cluster.faults().cutPower(member);
        Runnable crash = () -> cluster.crash(member);
        for (int starts = random.nextInt(4) == 0 ? 40 : 20; starts > 0; starts--) {
            (random.nextBoolean() ? cut : crash).run();
            restart(member);
            interrupt(member, random.nextInt(1, 24), random.nextBoolean() ? cut : crash);
            cluster.runUntil(() -> workload.isBound(member) || !cluster.isRunning(member), DEADLINE);
            workload.write();
            cluster.advance(upTo(20));
        }
        firewall.heal();
    }

    private void replaceFiles(int member) {
        SimulatedDisk disk = cluster.disk(member);
        int choice = random.nextInt(12);
        if (choice == 0) {
            disk.wipe();
        } else if (choice == 1) {
            flipAnyBit(member);
        } else if (choice < 6 && backups.containsKey(member)) {
            disk.restore(backups.get(member));
        } else {
            return;
        }
        checker.forgetDisk(member);
    }

    private void flipAnyBit(int member) {
        List<Map.Entry<String, byte[]>> files = cluster.disk(member).copy().entrySet().stream()
                .filter(file -> file.getValue().length > 0)
                .toList();
        if (!files.isEmpty()) {
            Map.Entry<String, byte[]> file = files.get(random.nextInt(files.size()));
            cluster.disk(member).flipBit(file.getKey(), random.nextLong(8L * file.getValue().length));
            mayBeDamaged.add(member);
        }
    }

    private void restart(int member) {
        cluster.disk(member).heal();
        cluster.restart(member);
    }

    /** Lets all members meet, checks that they converge on all that any disk held, and lets them store it. */
    private void meet() {
        cluster.heal();
        for (int member : shuffledMembers()) {
            restart(member);
            cluster.advance(upTo(300));
        }
        cluster.runUntil(workload::allBound, DEADLINE);
        cluster.awaitMembership(DEADLINE);
        // A confirmed write may still wait for members, and would change the state after the comparison.
        if (!cluster.runUntil(workload::allWritesEnded, DEADLINE)) {
            throw cluster.failure("a write has not ended: "
                    + shuffledMembers().stream()
                            .sorted()
                            .map(cluster::node)
                            .map(node -> node.self().origin() + " " + node.initialSync())
                            .toList());
        }
        Duration end = cluster.time().plus(DEADLINE);
        for (String difference = difference(); difference != null; difference = difference()) {
            if (cluster.time().compareTo(end) > 0) {
                throw cluster.failure("after the members have met, " + difference);
            }
            cluster.advance(Duration.ofSeconds(1));
        }
        cluster.await(
                Flux.fromIterable(checker.stores(0).all())
                        .flatMap(store -> store.awaitConverged(DEADLINE))
                        .then(),
                DEADLINE.multipliedBy(2));
        cluster.advance(Duration.ofMillis(2500)); // two rounds of anti-entropy, which would find a divergence
        String relapse = difference();
        if (relapse != null) {
            throw cluster.failure("after the members had converged, " + relapse);
        }
        checker.storedEverywhere();
        backups.computeIfAbsent(anyMember(), member -> cluster.disk(member).copy());
    }

    private String difference() {
        for (int member = 0; member < cluster.size(); member++) {
            String failure = cluster.node(member).currentStorage().orElseThrow().failure();
            if (failure != null) {
                return "node " + member + " has not recovered from: " + failure;
            }
        }
        return checker.difference();
    }

    private int anyMember() {
        return random.nextInt(cluster.size());
    }

    private List<Integer> shuffledMembers() {
        List<Integer> shuffled = new ArrayList<>();
        for (int member = 0; member < cluster.size(); member++) {
            shuffled.add(random.nextInt(member + 1), member);
        }
        return shuffled;
    }

    private Duration upTo(int millis) {
        return Duration.ofNanos(random.nextLong(millis * 1_000_000L));
    }

    private final class Observer implements GrapevineObserver {

        private final int member;

        Observer(int member) {
            this.member = member;
        }

        @Override
        public void snapshotWritten(long bytes, long nanos) {
            snapshots++;
        }

        @Override
        public void storageChanged(StorageStatus status) {
            if (!status.damagedFiles().isEmpty()) {
                damageReported = true;
                if (!mayBeDamaged.contains(member)) {
                    cluster.report("node " + member + " reports damage to " + status.damagedFiles());
                }
            }
        }

        @Override
        public void protocol(ProtocolEvent event, long count) {
            if (event == ProtocolEvent.STATE_DIVERGED) {
                cluster.report("node " + member + " reports a divergence");
            }
        }
    }
}
