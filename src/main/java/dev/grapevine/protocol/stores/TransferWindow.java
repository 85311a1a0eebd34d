package dev.grapevine.protocol.stores;

/**
 * Divides one window of chunks among the incoming state transfers of all stores. With a full window each, a few stores
 * would overflow the sender's bulk outbox, and every dropped chunk would stall its transfer until a timeout.
 */
final class TransferWindow {

    /** The maximum number of chunks in flight for one transfer. */
    static final int MAX_SHARE = 16;

    /** At the default chunk size, less than half of an outbox. */
    private static final int TOTAL = 3 * MAX_SHARE;

    private int transfers;
    private int granted;
    private long stagedBytes;

    /** Returns the heap that the transfers in progress add to their stores. */
    long stagedBytes() {
        return stagedBytes;
    }

    void addStaged(long bytes) {
        stagedBytes += bytes;
    }

    /** Starts a transfer and returns its share, which is at least one chunk. */
    int acquire() {
        transfers++;
        int share = Math.max(1, Math.min(MAX_SHARE, Math.min(TOTAL / transfers, TOTAL - granted)));
        granted += share;
        return share;
    }

    void release(int share) {
        transfers--;
        granted -= share;
    }
}
