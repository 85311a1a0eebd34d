package dev.grapevine.protocol.jobs;

/**
 * The jobs of one queue in this member's replica.
 *
 * @param oldestDueAt when the oldest waiting job became due, in wall-clock milliseconds; 0 if none is waiting
 */
public record JobCounts(
        String queue,
        long waiting,
        long delayed,
        long retrying,
        long failing,
        long dead,
        long bytes,
        long oldestDueAt) {}
