package dev.grapevine.runtime.ingress;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * The prefetch window of a {@code publishAll} or {@code putAll} call. Outstanding demand is kept small, because the size of those
 * payloads is unknown, while received payloads are bounded by their bytes. Demand is replenished on the source's thread
 * as payloads arrive, so a fast source need not pause.
 */
final class SourceWindow {

    /** The maximum outstanding demand. This many payloads of the maximum size can arrive in a burst. */
    static final int MAX_OUTSTANDING = 64;

    /** The demand before the first payload has shown their size. */
    static final int INITIAL_DEMAND = 8;

    /** The maximum number of payloads of a {@code publishAll} call that are buffered or outstanding. */
    static final int MAX_PAYLOADS = 8192;

    /** The bytes, buffered or expected from recent payload sizes, at which no more is requested. */
    static final long MAX_BYTES = 1 << 20;

    private static final AtomicLongFieldUpdater<SourceWindow> RECEIVED =
            AtomicLongFieldUpdater.newUpdater(SourceWindow.class, "received");
    private static final AtomicLongFieldUpdater<SourceWindow> RECEIVED_BYTES =
            AtomicLongFieldUpdater.newUpdater(SourceWindow.class, "receivedBytes");

    private final int maxPayloads;
    private final BooleanSupplier isOverBudget;
    private final IntConsumer request;
    private final AtomicInteger wip = new AtomicInteger();
    private volatile long requested;
    private volatile long received; // this and the next are written without a fence, see onReceived
    private volatile long receivedBytes;
    private volatile long taken;
    private volatile long takenBytes;
    private volatile int typicalBytes = 1;

    /**
     * Creates a window without demand.
     *
     * @param maxPayloads the maximum number of payloads that are buffered or outstanding
     * @param isOverBudget whether the node's calls together buffer so much that each may hold only one payload
     * @param request signals demand to the source
     */
    SourceWindow(int maxPayloads, BooleanSupplier isOverBudget, IntConsumer request) {
        this.maxPayloads = maxPayloads;
        this.isOverBudget = isOverBudget;
        this.request = request;
    }

    /**
     * Records a payload. Called serially on the source's thread. Other threads may not see it before the caller's next
     * fence or {@link #replenish()}.
     */
    void onReceived(int length) {
        // Rises immediately and decays slowly, so the window is sized for the larger recent payloads.
        int typical = Math.max(length, typicalBytes - (typicalBytes >> 6));
        if (typical != typicalBytes) {
            typicalBytes = typical;
        }
        RECEIVED_BYTES.lazySet(this, receivedBytes + length);
        RECEIVED.lazySet(this, received + 1);
    }

    /** Returns whether outstanding demand is low enough to try {@link #replenish()}. Called on the source's thread. */
    boolean isLow() {
        return requested - received <= MAX_OUTSTANDING / 2;
    }

    /** Records payloads that have left the window. Thread-safe. */
    synchronized void onTaken(int payloads, long bytes) {
        takenBytes += bytes;
        taken += payloads;
    }

    long bufferedBytes() {
        return receivedBytes - takenBytes;
    }

    /** Returns whether {@link #replenish()} would request more, unless it is already doing so. Thread-safe. */
    boolean needsMore() {
        return nextDemand() > 0;
    }

    /** Requests more if the window allows it. Thread-safe: concurrent calls are serialized. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // written by one thread at a time
    void replenish() {
        if (wip.getAndIncrement() != 0) {
            return;
        }
        int missed = 1;
        while (missed != 0) {
            int demand = nextDemand();
            if (demand > 0) {
                requested += demand;
                request.accept(demand);
            }
            missed = wip.addAndGet(-missed);
        }
    }

    private int nextDemand() {
        long outstanding = requested - received;
        long pending = requested - taken;
        if (pending <= 0) {
            return isOverBudget.getAsBoolean() ? 1 : demandWhenEmpty();
        }
        if (outstanding > MAX_OUTSTANDING / 2 || isOverBudget.getAsBoolean()) {
            return 0;
        }
        long byBytes = (MAX_BYTES - bufferedBytes()) / typicalBytes - outstanding;
        return (int) Math.max(0, Math.min(Math.min(MAX_OUTSTANDING - outstanding, maxPayloads - pending), byBytes));
    }

    /** Returns at least 1, however large the payloads are. */
    private int demandWhenEmpty() {
        int max = received == 0 ? INITIAL_DEMAND : MAX_OUTSTANDING;
        return (int) Math.max(1, Math.min(max, MAX_BYTES / typicalBytes));
    }
}
