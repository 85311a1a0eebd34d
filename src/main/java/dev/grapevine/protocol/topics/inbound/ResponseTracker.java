package dev.grapevine.protocol.topics.inbound;

/**
 * Tells a queued repair from a lost one. A publisher answers the requests of one lane in order, so a request is not
 * overdue while earlier ones are being answered (compare RACK, RFC 8985). Repeating it would fill a slow link with
 * duplicates.
 */
final class ResponseTracker {

    private boolean hasResponse;
    private long askedAt;
    private long answeredAt;

    /** Records part of a response to a request that was first sent at the given time. */
    void answered(long firstAsked, long now) {
        hasResponse = true;
        askedAt = firstAsked;
        answeredAt = now;
    }

    /** Returns whether the latest response came within the timeout, for a request no later than the given one. */
    boolean isQueued(long lastAsked, long timeout, long now) {
        return hasResponse && lastAsked - askedAt >= 0 && now - answeredAt < timeout;
    }
}
