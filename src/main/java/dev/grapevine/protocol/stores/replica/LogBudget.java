package dev.grapevine.protocol.stores.replica;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/** What the logs of all stores may take together. The largest gives way, so a busy store does not take the log of a quiet one. */
public final class LogBudget {

    /** The part of the budget that a log gives up at a time, so that the largest is seldom looked for. */
    private static final int PARTS = 16;

    private static final int MANY_LOGS = 1024;

    private final long maxBytes;

    /** In the order in which they were opened, so that the same log gives way in each run. */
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

    /** The log will not be used any more. */
    public void close(OperationLog log) {
        if (logs.remove(log)) {
            bytes -= log.bytes();
        }
    }

    /** A log has grown. */
    void taken(long more) {
        bytes += more;
        while (bytes > maxBytes) {
            long freed = largest().giveWay(maxBytes / PARTS);
            if (logs.size() > MANY_LOGS) {
                // The largest of many small logs frees too little to pay for the search.
                for (Iterator<OperationLog> all = logs.iterator(); all.hasNext() && freed < maxBytes / PARTS; ) {
                    OperationLog log = all.next();
                    freed += log.bytes() == 0 ? 0 : log.giveWay(maxBytes / PARTS);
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
