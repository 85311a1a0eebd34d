package dev.grapevine.protocol.stores.replica;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The memory budget shared by the operation logs of all stores. Eviction starts with the largest log, so that a busy
 * store does not displace the log of a quiet one.
 */
public final class LogBudget {

    /** Each eviction frees one such part of the budget, so that the search for the largest log is rare. */
    private static final int PARTS = 16;

    private static final int MANY_LOGS = 1024;

    /** Smaller logs are kept, because they spare a joining member a state transfer per store. */
    private static final int UNTRIMMED_BYTES = 128 << 10;

    private final long maxBytes;

    /** In opening order, so that eviction is deterministic. */
    private final Set<OperationLog> logs = new LinkedHashSet<>();

    private long bytes;

    public LogBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    public OperationLog open() {
        OperationLog log = new OperationLog(this);
        logs.add(log);
        return log;
    }

    /** Releases a log that will not be used again. */
    public void close(OperationLog log) {
        if (logs.remove(log)) {
            bytes -= log.bytes();
        }
    }

    /** Returns the bytes that an eviction frees. */
    long part() {
        return maxBytes / PARTS;
    }

    boolean isWorthTrimming() {
        return bytes > UNTRIMMED_BYTES;
    }

    /** Accounts for a change in the size of a log, and evicts operations if the budget is exceeded. */
    void taken(long more) {
        bytes += more;
        while (bytes > maxBytes) {
            long freed = largest().evict(part());
            if (logs.size() > MANY_LOGS) {
                // The largest of many small logs frees too little to pay for the search.
                for (Iterator<OperationLog> all = logs.iterator(); all.hasNext() && freed < part(); ) {
                    OperationLog log = all.next();
                    freed += log.bytes() == 0 ? 0 : log.evict(part());
                }
            }
            bytes -= freed;
        }
    }

    private OperationLog largest() {
        OperationLog largest = logs.iterator().next();
        for (OperationLog log : logs) {
            largest = log.bytes() > largest.bytes() ? log : largest;
        }
        return largest;
    }
}
