package dev.grapevine.bench;

import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import org.jspecify.annotations.Nullable;

/** A {@link StoredMap} with a process and a directory of its own. */
final class StorageSystem implements AutoCloseable {

    /** A row of a table. Without a sync policy, the map is in memory. */
    record Kind(
            String name,
            Class<? extends StoredMap> type,
            @Nullable SyncPolicy sync) {}

    private static final int SAMPLE_MILLIS = 5;

    private final Kind kind;
    private final int keys;
    private final List<String> options;
    private final StorageDirectory directory;
    private @Nullable Host host;
    private int written;

    StorageSystem(Kind kind, int keys, Path parent, List<String> options) throws IOException {
        this.kind = kind;
        this.keys = keys;
        this.options = options;
        directory = StorageDirectory.in(parent);
    }

    String name() {
        return kind.name();
    }

    long diskBytes() {
        return directory.bytes();
    }

    /** Starts a new process, and returns the seconds that the map took to become readable. */
    double start() throws IOException {
        String type = kind.type().getName();
        host = new Host(
                options, StorageHost.class, type, "" + directory.path(), "" + kind.sync(), "" + keys, "" + written);
        host.answer();
        return ask("start") / 1e9;
    }

    /** Gives a command of {@link StorageHost}. */
    double ask(String command) throws IOException {
        return Double.parseDouble(host.ask(command));
    }

    /** Gives a command that writes, and then waits until the next system has the machine to itself. */
    double turn(String command) throws IOException {
        double figure = ask(command);
        written = (int) ask("idle");
        directory.sync();
        return figure;
    }

    /** The largest size of the directory during a turn. */
    long peakBytes(String command) throws IOException {
        LongAccumulator peak = new LongAccumulator(Math::max, 0);
        ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
        try {
            sampler.scheduleAtFixedRate(() -> peak.accumulate(diskBytes()), 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
            turn(command);
        } finally {
            sampler.shutdownNow();
        }
        return peak.get();
    }

    void stop() throws IOException {
        ask("stop");
        end();
        directory.sync();
    }

    /** Verifies the entries: after a restart if they are stored, and under {@code ALWAYS} after {@code kill -9}. */
    void verify() throws IOException {
        if (kind.sync() == SyncPolicy.ALWAYS) {
            ask("writers 100 256"); // no pause before the kill, in which a late write could catch up
            written = (int) ask("write 0");
            host.close();
            end();
            start();
        } else if (kind.sync() != null) {
            stop();
            start();
        }
        ask("verify");
    }

    /** Starts a copy of this stopped system, verifies its entries, and returns the seconds of {@link #start()}. */
    double load() throws IOException {
        try (StorageSystem copy = new StorageSystem(kind, keys, directory.path().getParent(), options)) {
            copy.directory.link(directory);
            copy.written = written;
            double seconds = copy.start();
            copy.ask("verify");
            copy.stop();
            return seconds;
        }
    }

    private void end() {
        host.terminate();
        host = null;
    }

    @Override
    public void close() throws IOException {
        if (host != null) {
            end();
        }
        directory.close();
    }
}
