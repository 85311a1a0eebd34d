package dev.grapevine.simulation;

import dev.grapevine.simulation.network.HostProcess;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.log.Disk;
import dev.grapevine.storage.log.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * The disk of a simulated member, with fault injection. It holds its files in memory and outlives the member's process.
 *
 * <pre>{@code
 * SimulatedCluster cluster = SimulatedCluster.builder().storage(SyncPolicy.ALWAYS).start();
 * cluster.disk(0).failNextSync();
 * cluster.disk(1).interruptAfter(2, () -> cluster.faults().cutPower(1));
 * }</pre>
 *
 * <p>A {@linkplain Faults#crash crash} keeps everything that was written. A {@linkplain Faults#cutPower power cut}
 * loses any subset of the unsynced sectors and directory changes, as chosen by the seed. Lost sectors read as zeros,
 * and a file's length ends up anywhere between its synced and written lengths. Nothing is synced in the background.
 */
public final class SimulatedDisk {

    /** The unit in which a power cut loses bytes. */
    public static final int SECTOR_BYTES = 512;

    private static final Duration DEFAULT_LATENCY = Duration.ofMillis(1);

    /** Each power cut picks one, so that losing nothing, a single sector and everything are all common. */
    private static final double[] LOSS_PROBABILITIES = {0, 0.1, 0.5, 0.5, 1};

    private final SimulationContext context;
    private final SimulatedHost host;
    private final SimulationRandom random;
    private final SimulatedDirectory directory = new SimulatedDirectory();
    private final List<Runnable> stalledWorkers = new ArrayList<>();
    private long latencyNanos = DEFAULT_LATENCY.toNanos();
    private long stalledUntil;
    private long capacity = Long.MAX_VALUE;
    private boolean failsNextSync;
    private @Nullable Runnable interruption;
    private int callsBeforeInterruption;
    private @Nullable HostProcess lockHolder;
    private @Nullable HostProcess caller;
    private int alterations;
    private byte[] identity = new byte[0];
    private byte[] durableIdentity = identity;
    private boolean isIdentityFinal;

    SimulatedDisk(SimulationContext context, SimulatedHost host) {
        this.context = context;
        this.host = host;
        this.random = SimulationRandom.derive(context.seed(), "disk " + host.index());
    }

    /**
     * Sets how long each storage task takes, such as writing and syncing a batch, until {@link Faults#heal()}.
     *
     * @param most each task takes between half of this and all of it; default 1 ms
     * @return this
     */
    public SimulatedDisk latency(Duration most) {
        latencyNanos = nonNegative("latency", most);
        return note("latency " + most);
    }

    /**
     * Makes the disk unresponsive for some time, or until {@link Faults#heal()}. The rest of the process keeps running.
     *
     * @param duration the length of the stall, counted from now
     * @return this
     */
    public SimulatedDisk stall(Duration duration) {
        long nanos = nonNegative("stall", duration);
        stalledUntil = context.scheduler().nanos() + nanos;
        context.scheduler().schedule(this::resumeWorkers, nanos, TimeUnit.NANOSECONDS);
        return note("stall for " + duration);
    }

    /**
     * Limits the total size of the files, until {@link Faults#heal()}. An append writes what fits, and then fails.
     *
     * @param bytes the limit, or 0 for a disk that is full; unlimited by default
     * @return this
     */
    public SimulatedDisk capacity(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("capacity must not be negative, but was " + bytes);
        }
        capacity = bytes;
        return note("capacity " + bytes);
    }

    /**
     * Fails the next sync of a file, unless {@link Faults#heal()} comes first. As on Linux, its unsynced bytes remain
     * readable, but the next power cut loses them even if a later sync succeeds.
     *
     * @return this
     */
    public SimulatedDisk failNextSync() {
        failsNextSync = true;
        return note("fail the next sync");
    }

    /**
     * Injects a fault between two of the member's disk calls, even within one task. If the fault ends the member's
     * process, the task goes no further. This replaces a pending interruption, and {@link Faults#heal()} cancels it.
     *
     * @param calls how many more calls that create, append, sync, rename or delete precede the fault; at least 1
     * @param fault for example, a crash or a power cut; must not advance time
     * @return this
     */
    public SimulatedDisk interruptAfter(int calls, Runnable fault) {
        if (calls < 1) {
            throw new IllegalArgumentException("calls must be at least 1, but was " + calls);
        }
        callsBeforeInterruption = calls;
        interruption = fault;
        return note("interrupt after " + calls + " calls");
    }

    /**
     * Copies the files as they can be read now, like a backup.
     *
     * @return a new map from the name of each file to its content, sorted by name
     */
    public Map<String, byte[]> copy() {
        Map<String, byte[]> contents = new TreeMap<>();
        directory.files().forEach((name, file) -> contents.put(name, file.content()));
        return contents;
    }

    /**
     * Replaces all files durably. The member recognizes that they are not the ones that it wrote.
     *
     * @param files the content of each file by name, such as an earlier {@link #copy()}
     * @return this
     * @throws IllegalStateException if the member is using the disk
     */
    public SimulatedDisk restore(Map<String, byte[]> files) {
        if (isLocked()) {
            throw new IllegalStateException("Cannot replace the files in " + device().locate("")
                    + ": they are in use. Crash or stop the member first");
        }
        directory.replace(files);
        identity = new byte[0];
        durableIdentity = identity;
        alterations++;
        return note("replace the files with " + directory.files().keySet());
    }

    /**
     * Deletes all files, as if the disk were replaced.
     *
     * @return this
     * @throws IllegalStateException if the member is using the disk
     */
    public SimulatedDisk wipe() {
        return restore(Map.of());
    }

    /**
     * Inverts one bit of a file.
     *
     * @param name a name from {@link #copy()}
     * @param bit the zero-based index of the bit, eight per byte
     * @return this
     */
    public SimulatedDisk flipBit(String name, long bit) {
        SimulatedFile file = directory.files().get(name);
        if (file == null || bit < 0 || bit / Byte.SIZE >= file.size()) {
            throw new IllegalArgumentException("Cannot flip bit " + bit + " of " + device().locate(name) + ": "
                    + (file == null
                            ? "the files are " + directory.files().keySet()
                            : "it has " + file.size() + " bytes"));
        }
        file.flip(bit);
        alterations++;
        return note("flip bit " + bit + " of " + name);
    }

    /**
     * Returns the side of the disk that a node uses.
     *
     * @hidden
     * @return the device
     */
    public Disk device() {
        return new Device();
    }

    private final class Device implements Disk {

        @Override
        public String locate(String name) {
            return "node-" + host.index() + ":/" + name;
        }

        @Override
        public Scheduler newScheduler() {
            return new DiskScheduler(host.process().parallel(), SimulatedDisk.this);
        }

        @Override
        public void lock() {
            if (isLocked()) {
                throw new StorageException(
                        "Cannot lock " + locate("") + ": another node is using this directory. Give each node its own",
                        null);
            }
            lockHolder = host.process();
        }

        @Override
        public void unlock() {
            lockHolder = null;
        }

        @Override
        public List<String> list() {
            return List.copyOf(directory.files().keySet());
        }

        @Override
        public DiskFile create(String name) throws IOException {
            beforeChange();
            DiskFile file = new OpenFile(directory.create(name), true);
            afterChange();
            return file;
        }

        @Override
        public DiskFile open(String name) throws IOException {
            return new OpenFile(directory.get(name), false);
        }

        @Override
        public void rename(String from, String to) throws IOException {
            beforeChange();
            directory.rename(from, to);
            afterChange();
        }

        @Override
        public void delete(String name) {
            beforeChange();
            directory.delete(name);
            afterChange();
        }

        @Override
        public void syncDirectory() {
            beforeChange();
            directory.sync();
            afterChange();
        }

        @Override
        public byte[] readIdentity() {
            return identity.clone();
        }

        @Override
        public boolean isIdentityFinal() {
            return isIdentityFinal || identity.length == 0;
        }

        @Override
        public void writeIdentity(byte[] record, boolean isFinal) {
            abortIfKilled();
            if (identity.length > 0 || directory.bytes() < capacity) { // overwriting needs no space
                identity = record.clone();
                durableIdentity = identity;
                isIdentityFinal = isFinal;
            }
        }

        @Override
        public void updateIdentity(byte[] record) {
            abortIfKilled();
            identity = identity.length > 0 ? record.clone() : identity;
        }
    }

    void cutPower() {
        identity = durableIdentity;
        directory.cutPower(random, LOSS_PROBABILITIES[random.nextInt(LOSS_PROBABILITIES.length)]);
    }

    void heal() {
        latencyNanos = DEFAULT_LATENCY.toNanos();
        stalledUntil = 0;
        capacity = Long.MAX_VALUE;
        failsNextSync = false;
        interruption = null;
        resumeWorkers();
    }

    /** Returns how often the files were changed by anyone but the member. */
    int alterations() {
        return alterations;
    }

    long drawLatencyNanos() {
        return latencyNanos - random.nextLong(latencyNanos / 2 + 1);
    }

    boolean isStalled() {
        return context.scheduler().nanos() < stalledUntil;
    }

    void onResume(Runnable worker) {
        stalledWorkers.add(worker);
    }

    private void resumeWorkers() {
        stalledWorkers.forEach(Runnable::run); // each checks again whether the disk is stalled
        stalledWorkers.clear();
    }

    /** Runs a storage task of the member, up to the call at which its process ends. */
    void runTask(Runnable task) {
        caller = host.process();
        try {
            task.run();
        } catch (ProcessEnded interrupted) {
            context.trace(host.index(), "disk", "interrupted");
        } finally {
            caller = null;
        }
    }

    private void beforeChange() {
        if (caller == null) {
            alterations++;
        }
        abortIfKilled(); // from a finally block of the interrupted task
    }

    private void afterChange() {
        Runnable fault = interruption;
        if (caller != null && fault != null && --callsBeforeInterruption == 0) {
            interruption = null;
            fault.run();
            abortIfKilled();
        }
    }

    private void abortIfKilled() {
        if (caller != null && caller.isKilled()) {
            throw new ProcessEnded();
        }
    }

    private boolean isLocked() {
        return lockHolder != null && !lockHolder.isKilled();
    }

    private SimulatedDisk note(String what) {
        context.log().note(context.scheduler().nanos(), "disk of node " + host.index() + ": " + what);
        return this;
    }

    private static long nonNegative(String what, Duration duration) {
        if (duration.isNegative()) {
            throw new IllegalArgumentException(what + " must not be negative, but was " + duration);
        }
        return duration.toNanos();
    }

    /** Unwinds the task of a killed process. It is an error, so that the task does not handle it as a disk failure. */
    private static final class ProcessEnded extends Error {

        private static final long serialVersionUID = 1L;

        ProcessEnded() {
            super("The simulated process has ended", null, false, false);
        }
    }

    private final class OpenFile implements DiskFile {

        private final SimulatedFile file;
        private final boolean isWritable;
        private boolean closed;

        OpenFile(SimulatedFile file, boolean isWritable) {
            this.file = file;
            this.isWritable = isWritable;
        }

        @Override
        public long size() throws IOException {
            requireOpen();
            return file.size();
        }

        @Override
        public void read(long position, ByteBuffer target) throws IOException {
            requireOpen();
            file.read(position, target);
        }

        @Override
        public void append(ByteBuffer source) throws IOException {
            requireOpen();
            if (!isWritable) {
                throw new NonWritableChannelException();
            }
            beforeChange();
            long free = capacity == Long.MAX_VALUE ? capacity : Math.max(0, capacity - directory.bytes());
            file.append(source, (int) Math.min(source.remaining(), free));
            afterChange();
            if (source.hasRemaining()) {
                throw new IOException("No space left on device");
            }
        }

        @Override
        public void sync() throws IOException {
            requireOpen();
            beforeChange();
            if (failsNextSync) {
                failsNextSync = false;
                file.failSync();
                afterChange();
                throw new IOException("Input/output error");
            }
            file.sync();
            afterChange();
        }

        @Override
        public void close() {
            closed = true;
        }

        private void requireOpen() throws ClosedChannelException {
            if (closed) {
                throw new ClosedChannelException();
            }
        }
    }
}
