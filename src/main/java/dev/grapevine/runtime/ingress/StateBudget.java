package dev.grapevine.runtime.ingress;

import dev.grapevine.observe.GrapevineObserver;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The heap budget of all stores and enqueued jobs. Every member holds all of them, so without a budget all members would
 * run out of memory together. The budget is the configured size, or less if the heap {@linkplain HeapLimit fills first}.
 * Thread-safe, except for the methods that run on the event loop.
 */
public final class StateBudget {

    private static final Logger log = LoggerFactory.getLogger(StateBudget.class);

    private static final double WARNING_SHARE = 0.8;

    /** Below this share the warnings are armed again, so that a state that hovers at a threshold logs once. */
    private static final double RECOVERY_SHARE = 0.7;

    /** Assuming more would refuse a single writer in a large cluster far too early. */
    private static final int MAX_RIVALS = 2;

    /** How often a writer's wait can time out, and admit its next writes, before an exchange gives up on a peer. */
    private static final int MAX_WAITS = 10;

    private static final String SETTING = "stateBudget, grapevine.state.budget";
    private static final String HEAP_SETTING = "what the heap can hold beside the application, -Xmx";
    private static final String REMEDY = "Remove entries, drop a store, or raise the heap or the budget of all members";

    private final long configured;
    private final HeapLimit heap;
    private final LongSupplier stored;
    private final LongSupplier queued;
    private final GrapevineObserver observer;
    private final AtomicLong jobs = new AtomicLong();

    /** This member's growth that the peers may not have seen. */
    private final AtomicLong unshared = new AtomicLong();

    private volatile @Nullable String refusal;
    private volatile int rivals;
    private boolean isHighLogged;
    private boolean isFullLogged;
    private long reported = -1;
    private long reportedLimit;

    /** Creates a budget that disregards the heap. */
    public StateBudget(long configured, LongSupplier stored, LongSupplier queued, GrapevineObserver observer) {
        this(configured, HeapLimit.none(), stored, queued, observer);
    }

    /**
     * Creates a budget.
     *
     * @param stored supplies the heap of the stores
     * @param queued supplies the heap of the writes that were accepted, but are not applied yet
     */
    public StateBudget(
            long configured, HeapLimit heap, LongSupplier stored, LongSupplier queued, GrapevineObserver observer) {
        this.configured = configured;
        this.heap = heap;
        this.stored = stored;
        this.queued = queued;
        this.observer = observer;
    }

    public long configured() {
        return configured;
    }

    private long limit() {
        return Math.min(configured, heap.limit());
    }

    long used() {
        return stored.getAsLong() + jobs.get();
    }

    /** Counts the heap of enqueued jobs, or with a negative number releases it. */
    public void addJobs(long bytes) {
        jobs.addAndGet(bytes);
    }

    private long accepted() {
        // In this order, a write that is applied in between is counted twice rather than not at all.
        return queued.getAsLong() + used();
    }

    /** Returns whether the state may grow by this many bytes. Near the end of the heap, it may block for a collection. */
    public boolean fits(long growth) {
        long size = accepted() + growth;
        long unseen = unseen();
        return size <= configured && (heap.isGranted(size, unseen) || heap.request(size + unseen, growth + unseen));
    }

    /** Returns whether {@link #fits} is true without a look at the heap. */
    public boolean surelyFits(long growth) {
        long size = accepted() + growth;
        return size <= configured && heap.isGranted(size, unseen());
    }

    /**
     * Returns the heap to keep for what the peers are writing. They cannot see this member's burst, and it cannot see theirs,
     * so each would otherwise fill the same free space.
     */
    private long unseen() {
        return rivals * Math.max(0, queued.getAsLong() + unshared.get() - stride());
    }

    /** Returns whether writers must wait for the peers, since the heap kept for these could soon cause a refusal. */
    boolean isTight() {
        long ahead = (1 + rivals) * (stride() + MAX_WAITS * queued.getAsLong());
        return !heap.isProven(accepted() + unseen() + ahead);
    }

    /** Returns the growth by which each member may be ahead of its peers. The heap above the limit can take that. */
    long stride() {
        return heap.smallestGrant();
    }

    void addUnshared(long bytes) {
        unshared.addAndGet(bytes);
    }

    /** Records the number of linked peers. Runs on the event loop. */
    public void setPeers(int peers) {
        if (rivals != Math.min(peers, MAX_RIVALS)) { // spares the volatile write
            rivals = Math.min(peers, MAX_RIVALS);
        }
    }

    /** Records that a write is refused, and returns the reason. */
    public String refuse() {
        long size = accepted();
        String bound = heap.isFull() && size < configured
                ? " bytes, and the heap is full (-Xmx). "
                : " of its " + configured + " bytes (" + SETTING + "). ";
        String reason = "the replicated state takes " + size + bound + REMEDY;
        refusal = reason;
        return reason;
    }

    /**
     * Reads the heap if the state has changed much, or if the time has come. Runs on the event loop.
     *
     * @param padding supplies the heap that large values leave unusable
     */
    public void sampleHeap(boolean isTime, LongSupplier padding) {
        long size = accepted();
        if (isTime || heap.isSampleDue(size)) {
            heap.sample(size, padding);
        }
    }

    /**
     * Warns once of a state that nears the budget. Runs on the event loop.
     *
     * @param staged the heap of the state that is being received
     */
    public void warnIfHigh(long staged, Supplier<String> node, Supplier<String> largest) {
        long used = used() + staged;
        long limit = limit();
        if (used >= limit * WARNING_SHARE && !isHighLogged) {
            isHighLogged = true;
            log.warn(
                    "{}: the replicated state is nearing its budget: {} of {} bytes ({}). Other members' writes are applied beyond it,"
                            + " until the heap runs out. {}. Largest: {}",
                    node.get(),
                    used,
                    limit,
                    limit < configured ? HEAP_SETTING : SETTING,
                    REMEDY,
                    largest.get());
        }
    }

    /** Notifies the observer of a change, and logs refusals and the recovery. Runs on the event loop. */
    public void report(long staged, Supplier<String> node) {
        long used = used();
        long limit = limit();
        // A low share alone is no recovery: a received state counts nowhere while it is merged.
        boolean hasEased = used < reported || limit > reportedLimit;
        if (used != reported || limit != reportedLimit) {
            reported = used;
            reportedLimit = limit;
            observer.stateSizeChanged(used, limit);
        }
        if (refusal != null && !isFullLogged) {
            isFullLogged = true;
            log.warn("{}: refusing writes that grow the state: {}", node.get(), refusal);
        }
        if (hasEased && used + staged < limit * RECOVERY_SHARE && isHighLogged) {
            isHighLogged = false;
            isFullLogged = false;
            refusal = null;
            log.info("{}: the replicated state is down to {} of {} bytes", node.get(), used, limit);
        }
    }
}
