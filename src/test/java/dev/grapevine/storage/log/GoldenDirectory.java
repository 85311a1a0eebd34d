package dev.grapevine.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A directory that a simulated member of a release wrote. Every later release must read it, so it is never regenerated. */
@NullMarked
public enum GoldenDirectory {

    /** All data types, written by 2a4c14c6. */
    FORMAT_1("format-1"),

    /**
     * Jobs, leases, once-only names, task runs and the census, written by c0b6ef37. Of five members, one left and one
     * crashed at 00:09:50, and the owner of the directory crashed at 00:10:15.
     */
    RELEASE_0_4("release-0.4.0"),

    /**
     * The fields that 55264a45 added. Of five members, one left, one was retired, and one was restarted during six
     * attempts of a job. The directory was copied at 00:04:43, while its owner held 270 locks and ran a task.
     */
    RELEASE_0_5("release-0.5.0"),

    /** HTTP sessions, written by 52302d42: two logins, a guest and two logouts, on three members within the first second. */
    RELEASE_0_6("release-0.6.0"),

    /**
     * The ends and failures of task runs, and the errors of retrying jobs, written by 8a5e89d1 on three members. The
     * directory was copied at 00:31:00, while another member ran a task.
     */
    RELEASE_0_7("release-0.7.0"),

    /**
     * Touches with a duration, jobs that were made due, and a retrying job's root cause, written by 2247f0d5 on three
     * members. The directory was copied at 00:15:00.
     */
    RELEASE_0_8("release-0.8.0"),

    /**
     * Atomic maps, written by 6f438fa7 on three members. The directory was copied at 00:15:00, five seconds after a
     * removal, and two seconds after a partition had interrupted another member's round.
     */
    RELEASE_0_9("release-0.9.0");

    private final String folder;

    GoldenDirectory(String folder) {
        this.folder = folder;
    }

    /** Starts the cluster of one member that {@link #open} needs. */
    public static SimulatedCluster newCluster() {
        return SimulatedCluster.builder()
                .members(1)
                .seed(2)
                .clockSkew(Duration.ZERO)
                .storage(SyncPolicy.ALWAYS)
                .start();
    }

    /** Restarts the cluster's member from a copy, this long after the directory's first start. */
    public Grapevine open(SimulatedCluster cluster, Duration time) throws IOException {
        cluster.crash(0);
        cluster.disk(0).restore(files());
        cluster.advance(time.minus(cluster.time()));
        cluster.restart(0);
        cluster.await(cluster.node(0).ready(), Duration.ofSeconds(30));
        assertThat(cluster.node(0).currentStorage().orElseThrow().damagedFiles())
                .isEmpty();
        return cluster.node(0);
    }

    /** Loads the stores without a node, for what the public API does not show. */
    public List<StoredState> stores() throws IOException {
        MemoryDisk disk = new MemoryDisk();
        files().forEach(disk::put);
        Start loaded = new Start(disk, "simulated", Start.SELF, 1);
        assertThat(loaded.reports).isEmpty();
        return loaded.stores;
    }

    /** Loads the current writes of one store. */
    public Set<Operation> writes(String store) throws IOException {
        return StoreContent.of(stores()).get(store).writes();
    }

    private Map<String, byte[]> files() throws IOException {
        Map<String, byte[]> files = new HashMap<>();
        try (DirectoryStream<Path> directory =
                Files.newDirectoryStream(Path.of("src/test/resources/dev/grapevine/storage", folder))) {
            for (Path file : directory) {
                files.put(file.getFileName().toString(), Files.readAllBytes(file));
            }
        }
        return files;
    }
}
