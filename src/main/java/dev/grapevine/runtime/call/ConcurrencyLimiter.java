package dev.grapevine.runtime.call;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Holds back the jobs that a worker has prefetched beyond its concurrency. Thread-safe. */
final class ConcurrencyLimiter {

    private final ArrayDeque<Invocation> prefetched = new ArrayDeque<>();
    private int freeSlots;

    ConcurrencyLimiter(int concurrency) {
        this.freeSlots = concurrency;
    }

    /** Returns true if the invocation may start, and otherwise queues it. */
    synchronized boolean admit(Invocation invocation) {
        if (freeSlots == 0) {
            prefetched.add(invocation);
            return false;
        }
        freeSlots--;
        invocation.hasSlot = true;
        return true;
    }

    /** Returns true if the invocation was still queued, and will therefore never start. */
    synchronized boolean withdraw(Invocation invocation) {
        return !invocation.hasSlot && prefetched.remove(invocation);
    }

    synchronized boolean isWaiting(Invocation invocation) {
        return !invocation.hasSlot;
    }

    /** Takes note that an invocation has ended, and returns the one that may start in its place, if any. */
    synchronized @Nullable Invocation release(Invocation ended) {
        if (!ended.hasSlot) {
            prefetched.remove(ended);
            return null;
        }
        Invocation next = prefetched.poll();
        if (next == null) {
            freeSlots++;
        } else {
            next.hasSlot = true;
        }
        return next;
    }
}
