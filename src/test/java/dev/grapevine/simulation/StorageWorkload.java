package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.StoredEntry.DataType;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Writes to all data types, and tells the checker when a sync policy promises that a write is on a disk. */
final class StorageWorkload {

    /** The "about a second" of {@link SyncPolicy#EVERY_SECOND}. */
    private static final Duration SYNC_DELAY = Duration.ofMillis(1100);

    private final SimulatedCluster cluster;
    private final DurabilityChecker checker;
    private final SimulationRandom random;
    private final SyncPolicy promised;
    private final Run[] runs;
    private final long[] epochs;
    private int completed;

    /** One run of a member's process. */
    private final class Run {
        final int member;
        final OpenStores stores;
        boolean bound;
        boolean hadDiskFault;
        int writesInFlight;

        Run(int member) {
            this.member = member;
            this.stores = checker.stores(member);
        }

        boolean isAlive() {
            return bound && runs[member] == this && cluster.isRunning(member);
        }
    }

    StorageWorkload(SimulatedCluster cluster, DurabilityChecker checker, SimulationRandom random, SyncPolicy promised) {
        this.cluster = cluster;
        this.checker = checker;
        this.random = random;
        this.promised = promised;
        this.runs = new Run[cluster.size()];
        this.epochs = new long[cluster.size()];
        cluster.onStart((member, node) -> {
            Run run = new Run(member);
            runs[member] = run;
            node.bind().then(Mono.fromRunnable(() -> bound(run))).subscribe(null, cluster::broken);
        });
    }

    private void bound(Run run) {
        run.bound = true;
        Origin self = cluster.node(run.member).self().origin();
        if (self.epoch() <= epochs[run.member]) {
            cluster.report("node " + run.member + " has epoch " + self.epoch() + " after " + epochs[run.member]);
        }
        epochs[run.member] = self.epoch();
        checker.checkLoaded(run.member);
        Presence<String, String> presence =
                run.stores.open("presence", node -> node.presence("presence", Codecs.utf8(), Codecs.utf8()));
        if (!presence.snapshot().isEmpty()) {
            cluster.report("node " + run.member + " has restored the presence " + presence.snapshot());
        }
        presence.enter("node-" + run.member, "here").subscribe(null, error -> failed(run, error));
    }

    boolean isBound(int member) {
        return runs[member].isAlive();
    }

    int completed() {
        return completed;
    }

    /** Suspends the promise of {@code EVERY_SECOND} for the rest of the member's run, and allows its writes to fail. */
    void diskFault(int member) {
        runs[member].hadDiskFault = true;
    }

    /** Issues the next step of an entry that a random member has seen, or else the first of a new entry. */
    void write() {
        Run run = runs[random.nextInt(runs.length)];
        if (!run.isAlive()) {
            return;
        }
        List<StoredEntry> entries = checker.entries();
        for (int tries = Math.min(2, entries.size()); tries > 0; tries--) {
            StoredEntry entry = entries.get(random.nextInt(entries.size()));
            int step = checker.lastIssued(entry);
            if (step < entry.lastStep() && entry.read(run.stores) == step) {
                write(run, entry, step + 1);
                return;
            }
        }
        DataType type = random.nextInt(4) == 0
                ? DataType.MAP
                : List.of(DataType.values()).get(random.nextInt(DataType.values().length));
        Duration timeToLive = Duration.ofSeconds(type == DataType.EXPIRING_MAP ? random.nextInt(2, 40) : 86_400);
        write(run, new StoredEntry(type, entries.size(), timeToLive), 1);
    }

    private void write(Run writer, StoredEntry entry, int step) {
        boolean confirmed = entry.canBeConfirmed() && random.nextBoolean();
        List<Run> holders = confirmed ? List.of(runs) : List.of(writer);
        checker.issued(entry, step, writer.member);
        Mono<Void> write = confirmed
                ? entry.write(writer.stores, step, Replicas.to(runs.length))
                : entry.write(writer.stores, step);
        writer.writesInFlight++;
        write.doOnTerminate(() -> writer.writesInFlight--).subscribe(null, error -> failed(writer, error), () -> {
            completed++;
            holders.forEach(holder -> completedAt(holder, entry, step));
        });
    }

    private void completedAt(Run holder, StoredEntry entry, int step) {
        if (promised == SyncPolicy.ALWAYS) {
            if (holder.isAlive()) {
                checker.stored(entry, step, holder.member);
            }
            return;
        }
        Runnable synced = () -> {
            if (holder.isAlive() && !holder.hadDiskFault) {
                checker.stored(entry, step, holder.member);
            }
        };
        cluster.scheduler().schedule(synced, SYNC_DELAY.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void failed(Run writer, Throwable error) {
        boolean expected = error instanceof NotConfirmedException
                || (error instanceof StorageException && writer.hadDiskFault && promised == SyncPolicy.ALWAYS);
        if (!expected && writer.isAlive()) {
            cluster.broken(error);
        }
    }

    /** Overwrites one large value until the log is big enough for a snapshot. */
    void writeLargeValues(int member) {
        Run run = runs[member];
        ReplicatedMap<String, byte[]> map = run.stores.open("large", node -> node.map("large", Codecs.byteArray()));
        byte[] value = new byte[250_000];
        Flux.range(0, 70)
                .concatMap(count -> Mono.delay(Duration.ofMillis(1), cluster.scheduler())
                        .filter(tick -> run.isAlive())
                        .flatMap(tick -> map.put("key", value)))
                .subscribe(null, error -> failed(run, error));
    }

    boolean allWritesEnded() {
        return Stream.of(runs).allMatch(run -> run.writesInFlight == 0);
    }

    boolean allBound() {
        return IntStream.range(0, runs.length).allMatch(this::isBound);
    }
}
