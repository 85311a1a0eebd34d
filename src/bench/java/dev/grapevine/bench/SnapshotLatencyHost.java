package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.bench.GrapevineStoredMap.Snapshot;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.topic.Topic;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A member with storage that measures the latency of a topic before and during its snapshots, or the member that
 * publishes to it. {@link System#nanoTime} has the same origin in all processes of a Linux machine.
 */
public final class SnapshotLatencyHost {

    private static final long MESSAGE_INTERVAL_NANOS = 500_000;
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(1);
    private static final int REST_MILLIS = 1_000;
    private static final long MIN_BASELINE_NANOS = 1_000_000_000;

    /** The state is captured and the log is rolled shortly before the reported time of a snapshot. */
    private static final long LEAD_NANOS = 20_000_000;

    /** What the slow writes add to the log in about two seconds. */
    private static final long MARGIN_BYTES = 300_000;

    private record Arrival(long sent, long received) {}

    private final Path directory;
    private final GrapevineStoredMap map;
    private final StorageWorkload workload;
    private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();
    private long nextNumber;
    private volatile long lastSent;
    private volatile boolean outOfSequence;

    private SnapshotLatencyHost(Path directory, int keys) {
        this.directory = directory;
        map = new GrapevineStoredMap(directory, SyncPolicy.EVERY_SECOND);
        workload = new StorageWorkload(keys, 0);
        map.start();
        topic(map.node()).messages().subscribe(message -> arrived(message.value()));
        map.putAll(workload.next(keys)).block();
    }

    /**
     * Hosts a member.
     *
     * @param args the subscriber's directory and number of keys, or for the publisher the subscriber's address
     * @throws Exception if a message or an entry is lost
     */
    public static void main(String[] args) throws Exception {
        StorageHost.haltOnFailure();
        if (args.length == 2) {
            Host.serve(new SnapshotLatencyHost(Path.of(args[0]), Integer.parseInt(args[1]))::run);
        } else {
            Grapevine node = Grapevine.builder("bench")
                    .bind(Placement.HOST + ":0")
                    .seeds(args[0])
                    .build();
            node.start().then(node.ready()).block();
            new Thread(() -> publish(topic(node))).start();
            Host.serve(command -> "");
        }
    }

    private static Topic<Bytes> topic(Grapevine node) {
        return node.topic("latency", Codecs.bytes());
    }

    private static void publish(Topic<Bytes> topic) {
        long start = System.nanoTime();
        for (long number = 0; ; number++) {
            LockSupport.parkNanos(start + number * MESSAGE_INTERVAL_NANOS - System.nanoTime());
            byte[] message = Numbered.message(number, StorageWorkload.VALUE_BYTES);
            ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN).putLong(Long.BYTES, System.nanoTime());
            topic.publish(Bytes.wrap(message)).subscribe();
        }
    }

    private void arrived(Bytes message) {
        long now = System.nanoTime();
        long sent = message.read((array, offset, length) -> Numbered.number(array, offset + Long.BYTES));
        arrivals.add(new Arrival(sent, now));
        if (Numbered.number(message) != nextNumber++) {
            outOfSequence = true;
        }
        lastSent = sent;
    }

    private String run(String[] command) throws InterruptedException {
        return switch (command[0]) {
            case "address" -> map.node().self().address().toString();
            case "round" -> round();
            case "verify" -> {
                workload.verify(map.size(), map::getAll);
                map.stop();
                yield "verified";
            }
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    /** Writes slowly until a snapshot is complete, so that the load is the same before and during it. */
    private String round() throws InterruptedException {
        approachSnapshot();
        Thread.sleep(REST_MILLIS);
        arrivals.clear();
        long snapshots = map.snapshots();
        long start = System.nanoTime();
        for (long write = 0; map.snapshots() == snapshots; write++) {
            LockSupport.parkNanos(start + write * WRITE_INTERVAL.toNanos() - System.nanoTime());
            map.putAll(workload.next(1)).block();
            check(System.nanoTime() - start < Fanout.PATIENCE.toNanos(), "The snapshot was not written in time");
        }
        Snapshot snapshot = map.lastSnapshot();
        check(snapshot.begin() - start > MIN_BASELINE_NANOS, "The snapshot began earlier than expected");
        while (lastSent < snapshot.end()) {
            Thread.sleep(1);
            check(System.nanoTime() - snapshot.end() < Fanout.PATIENCE.toNanos(), "Messages stopped arriving");
        }
        check(!outOfSequence, "A message was lost or repeated");
        return figures(snapshot);
    }

    /** Overwrites entries until the log is just short of the size at which a snapshot is due. */
    private void approachSnapshot() throws InterruptedException {
        while (true) {
            map.awaitIdle();
            long snapshotBytes = map.snapshots() == 0 ? 0 : map.lastSnapshot().bytes();
            long missing = Math.max(16 << 20, snapshotBytes / 4) - logBytes();
            if (missing > MARGIN_BYTES && missing < MARGIN_BYTES * 5 / 4) {
                return;
            }
            // A record is less than twice as large as its entry. Within the margin, this passes on to the next log.
            long bytes = missing > MARGIN_BYTES ? missing - MARGIN_BYTES : 2 * MARGIN_BYTES;
            map.putAll(workload.next((int) (bytes / (2 * StorageWorkload.ENTRY_BYTES))))
                    .block();
        }
    }

    private long logBytes() {
        return Stream.of(directory.toFile().listFiles((parent, name) -> name.endsWith(".log")))
                .max(Comparator.comparing(File::getName))
                .orElseThrow()
                .length();
    }

    /** The p50 and p99 in microseconds before and during the snapshot, and its duration in milliseconds. */
    private String figures(Snapshot snapshot) {
        Samples before = new Samples();
        Samples during = new Samples();
        for (Arrival arrival : arrivals) {
            if (arrival.sent() <= snapshot.end()) {
                (arrival.received() < snapshot.begin() - LEAD_NANOS ? before : during)
                        .add((arrival.received() - arrival.sent()) / 1e3);
            }
        }
        return before.median() + " " + before.quantile(0.99) + " " + during.median() + " " + during.quantile(0.99) + " "
                + (snapshot.end() - snapshot.begin()) / 1e6;
    }

    private static void check(boolean condition, String failure) {
        if (!condition) {
            throw new IllegalStateException(failure);
        }
    }
}
