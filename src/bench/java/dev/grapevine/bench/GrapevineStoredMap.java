package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.storage.SyncPolicy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A map of one Grapevine member with default settings. */
final class GrapevineStoredMap implements StoredMap, GrapevineObserver {

    /** A written snapshot, with the times of {@link System#nanoTime}. */
    record Snapshot(long bytes, long begin, long end) {}

    private final Path directory;
    private final @Nullable SyncPolicy sync;
    private final List<Snapshot> snapshots = new CopyOnWriteArrayList<>();
    private Grapevine node;
    private ReplicatedMap<String, String> map;

    GrapevineStoredMap(Path directory, @Nullable SyncPolicy sync) {
        this.directory = directory;
        this.sync = sync;
    }

    @Override
    public long start() {
        long start = System.nanoTime();
        GrapevineBuilder builder =
                Grapevine.builder("bench").bind(Placement.HOST + ":0").observer(this);
        node = (sync == null ? builder : builder.storage(directory, sync)).build();
        node.start().block();
        map = node.map("load", Codecs.utf8());
        map.get(StorageWorkload.key(0));
        return System.nanoTime() - start;
    }

    Grapevine node() {
        return node;
    }

    @Override
    public Mono<Void> putEach(Flux<Map.Entry<String, String>> entries, int writers) {
        return entries.flatMap(entry -> map.put(entry.getKey(), entry.getValue()), writers)
                .then();
    }

    @Override
    public Mono<Void> putAll(Flux<Map.Entry<String, String>> entries) {
        return map.putAll(entries);
    }

    @Override
    public List<String> getAll(List<String> keys) {
        return keys.stream().map(map::get).toList();
    }

    @Override
    public long size() {
        return map.size();
    }

    @Override
    public void snapshotWritten(long bytes, long nanos) {
        long now = System.nanoTime();
        snapshots.add(new Snapshot(bytes, now - nanos, now));
    }

    @Override
    public long snapshots() {
        return snapshots.size();
    }

    Snapshot lastSnapshot() {
        return snapshots.get(snapshots.size() - 1);
    }

    @Override
    public boolean isBusy() {
        if (sync == null) {
            return false;
        }
        StorageStatus status = node.currentStorage().orElseThrow();
        if (status.failure() != null || !status.damagedFiles().isEmpty()) {
            throw new IllegalStateException("The storage failed: " + status);
        }
        return status.queuedBytes() > 0 || directory.toFile().list((parent, name) -> name.endsWith(".tmp")).length > 0;
    }

    @Override
    public void stop() {
        node.stop().block(Fanout.PATIENCE);
    }
}
