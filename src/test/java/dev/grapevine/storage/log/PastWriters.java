package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.clock.VersionVector;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.CounterLayout;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.DotRange;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeEditor;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.protocol.stores.StoreReader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The state that many restarts leave behind, as a backup. Each past member has written to the stores of jobs, leases,
 * once-only names, task runs and the census, and to every store that is added here.
 *
 * <p>Over sockets, start the first member on the directory of {@code writeTo}. The backup has no horizons, and no
 * census entries of lost members.
 */
@NullMarked
public final class PastWriters {

    /** The key and the value of the entry that {@link #map} leaves. */
    public static final String ENTRY = "inherited";

    /** A day before every simulation begins. */
    private static final long LAST_START = Instant.parse("2019-12-31T00:00:00Z").toEpochMilli();

    /** Ten instances are deployed daily. */
    private static final long MILLIS_BETWEEN_STARTS = Duration.ofDays(1).toMillis() / 10;

    private static final int WRITERS_PER_HOLE = 1_000;

    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Origin> writers = new ArrayList<>();
    private final List<StoredState> stores = new ArrayList<>();

    /** There is one writer more than restarts, so that a new cluster has the same entries. */
    public PastWriters(int restarts) {
        for (int age = restarts; age >= 0; age--) {
            long epoch = LAST_START - age * MILLIS_BETWEEN_STARTS - random.nextLong(MILLIS_BETWEEN_STARTS);
            writers.add(new Origin(new MemberId(random.nextLong(), random.nextLong()), epoch));
        }
        add(JobFormat.STORE, context(100_000), DotMap.NOTHING);
        add("grapevine.leases", context(100_000), DotMap.NOTHING);
        add(StoreReader.CENSUS, context(10), DotMap.NOTHING);
        emptied("grapevine.schedules");
        emptied(TypedValue.store("grapevine.once"));
    }

    /** Adds a store whose entries have all been removed. */
    public PastWriters emptied(String store) {
        return add(store, context(1_000), DotMap.NOTHING);
    }

    /** Adds a map of strings that holds {@link #ENTRY}. */
    public PastWriters map(String name) {
        Bytes entry = Codecs.utf8().encode(ENTRY);
        return add(name, context(1_000), DotMap.NOTHING.with(entry, firstWrite(last(), entry)));
    }

    /** Adds the maps {@code tiny-0}, {@code tiny-1} and so on. */
    public PastWriters tinyMaps(int count) {
        for (int i = 0; i < count; i++) {
            map("tiny-" + i);
        }
        return this;
    }

    /** Adds a counter with a part of 1 for each writer. */
    public PastWriters counter(String name) {
        TreeEditor<Siblings> parts = DotMap.NOTHING.edit();
        for (Origin writer : writers) {
            Bytes part = Bytes.wrap(ByteBuffer.allocate(CounterLayout.PART_BYTES)
                    .putLong(random.nextLong())
                    .putLong(1)
                    .array());
            Bytes value = new TypedValue(TypedValue.COUNTER, false, TypedValue.FOR_EVER, part).toBytes();
            parts.put(part.slice(0, Long.BYTES), firstWrite(writer, value));
        }
        return add(TypedValue.store(name), context(1_000), parts.version());
    }

    /** Creates a storage directory. */
    public Path writeTo(Path directory, String cluster) {
        BackupDirectory.write(directory, cluster, last(), stores, 1);
        return directory;
    }

    /** Returns the files for a simulated disk. */
    public Map<String, byte[]> files(String cluster) {
        MemoryDisk disk = new MemoryDisk();
        DiskAccess access = new DiskAccess(disk);
        FileName name = new FileName(1, false, 1, "");
        FileHeader header = new FileHeader(cluster, last(), FileHeader.LogEnd.NO_BACKUP);
        new SnapshotWriter(access, new FileTable(access, Map.of(), null), name, header, stores).writeAll();
        return Map.of(name.toString(), disk.get(name.toString()));
    }

    /** Returns how many writers each store of a directory lists. */
    public static Map<String, Integer> listedIn(Path directory) {
        Map<String, Integer> listed = new TreeMap<>();
        for (StoredState store : DirectoryReport.read(directory).stores()) {
            listed.put(
                    TypedValue.name(store.store()),
                    DotSet.of(store.state().context()).origins());
        }
        return listed;
    }

    private Origin last() {
        return writers.get(writers.size() - 1);
    }

    private static Sibling firstWrite(Origin writer, Bytes value) {
        return new Sibling(new Dot(writer, 1), new HybridTimestamp(writer.epoch(), 0), value);
    }

    private PastWriters add(String store, CausalContext context, SortedTree<Siblings> entries) {
        stores.add(new StoredState(store, new DotMap.Snapshot(context, entries), 0));
        return this;
    }

    /** The numbers of writes are log-uniform. A few writers were killed before a lost write was repaired. */
    private CausalContext context(int maxWrites) {
        Map<Origin, Long> runs = new TreeMap<>();
        Map<Origin, DotRange> cloud = new TreeMap<>();
        for (Origin writer : writers) {
            long writes = (long) StrictMath.pow(maxWrites, random.nextDouble());
            runs.put(writer, writes);
            if (runs.size() % WRITERS_PER_HOLE == 20) {
                cloud.put(writer, new DotRange(writer, writes + 2, writes + 2));
            }
        }
        return new CausalContext(VersionVector.of(runs), List.copyOf(cloud.values()));
    }
}
