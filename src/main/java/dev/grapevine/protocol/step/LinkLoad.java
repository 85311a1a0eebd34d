package dev.grapevine.protocol.step;

import dev.grapevine.membership.Origin;

/**
 * A sample of the outboxes of one link. The totals start again with each connection.
 *
 * @param isFull whether an outbox for published messages is at its high-water mark
 * @param dips how often one has dropped below that mark
 * @param sentBytes the bytes that the transport has taken
 * @param busyNanos the time for which sent bytes have awaited their acknowledgement
 * @hidden
 */
public record LinkLoad(Origin peer, boolean isFull, long dips, long sentBytes, long busyNanos) {}
