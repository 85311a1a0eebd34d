package dev.grapevine.bench;

import dev.grapevine.storage.SyncPolicy;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The process of a {@link StorageSystem}. */
public final class StorageHost {

    private final StoredMap map;
    private final StorageWorkload workload;

    private StorageHost(StoredMap map, StorageWorkload workload) {
        this.map = map;
        this.workload = workload;
    }

    /**
     * Hosts the map.
     *
     * @param args the class of the {@link StoredMap}, the directory, the sync policy or {@code null}, the number of
     *     keys, and the number of earlier writes
     * @throws Exception if a command fails
     */
    public static void main(String[] args) throws Exception {
        haltOnFailure();
        StoredMap map = (StoredMap) Class.forName(args[0])
                .getDeclaredConstructor(Path.class, SyncPolicy.class)
                .newInstance(Path.of(args[1]), args[2].equals("null") ? null : SyncPolicy.valueOf(args[2]));
        StorageWorkload workload = new StorageWorkload(Integer.parseInt(args[3]), Integer.parseInt(args[4]));
        Host.serve(new StorageHost(map, workload)::run);
    }

    /** Other threads would keep a failed process alive, and the benchmark would wait for it forever. */
    static void haltOnFailure() {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
    }

    /** Answers with the figure that the command measures, or else with the number of writes so far. */
    private String run(String[] command) throws Exception {
        switch (command[0]) {
            case "start" -> {
                return Long.toString(map.start());
            }
            case "snapshots" -> {
                return Long.toString(map.snapshots());
            }
            case "bulk" -> {
                return rate(command[1], map::putAll);
            }
            case "writers" -> {
                return rate(command[1], entries -> map.putEach(entries, Integer.parseInt(command[2])));
            }
            case "write" ->
                map.putAll(workload.next(Integer.parseInt(command[1]))).block();
            case "idle" -> map.awaitIdle();
            case "verify" -> workload.verify(map.size(), map::getAll);
            case "stop" -> map.stop();
            default -> throw new IllegalArgumentException(command[0]);
        }
        return Integer.toString(workload.written());
    }

    /** Writes for the given time, and returns the completed writes per second. */
    private String rate(String millis, Function<Flux<Map.Entry<String, String>>, Mono<Void>> writer) {
        int before = workload.written();
        long start = System.nanoTime();
        writer.apply(workload.until(start + TimeUnit.MILLISECONDS.toNanos(Long.parseLong(millis))))
                .block();
        return Double.toString((workload.written() - before) * 1e9 / (System.nanoTime() - start));
    }
}
