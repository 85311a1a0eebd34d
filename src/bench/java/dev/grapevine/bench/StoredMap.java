package dev.grapevine.bench;

import java.util.List;
import java.util.Map;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * A map that one member or server keeps in a directory. An implementation has a constructor that takes the directory
 * and the {@link dev.grapevine.storage.SyncPolicy}, which is null for a map in memory.
 */
interface StoredMap {

    /** Starts it, and returns the nanoseconds until it answered a read. */
    long start() throws Exception;

    /** Writes each entry with a call of its own, with this many calls in flight. */
    Mono<Void> putEach(Flux<Map.Entry<String, String>> entries, int writers);

    /** Writes in the way that the system offers for many entries. */
    Mono<Void> putAll(Flux<Map.Entry<String, String>> entries);

    List<String> getAll(List<String> keys);

    long size();

    /** The number of snapshots or rewrites since the start. */
    long snapshots();

    /** Whether it is writing in the background. Fails if its storage has failed. */
    boolean isBusy();

    void stop() throws InterruptedException;

    /** Waits until it has been idle for longer than Redis takes to notice that a rewrite is due. */
    default void awaitIdle() throws InterruptedException {
        for (int idle = 0; idle < 6; idle = isBusy() ? 0 : idle + 1) {
            Thread.sleep(20);
        }
    }
}
