package dev.grapevine.runtime.topic;

/** The messages that a subscriber has received and not finished processing. */
interface Downstream {

    /** A subscriber that finishes each message as it receives it. */
    Downstream UNACKNOWLEDGED = new Downstream() {
        @Override
        public long remainingLargeBytes() {
            return Long.MAX_VALUE;
        }

        @Override
        public void taken(int largeBytes) {}

        @Override
        public int unsettled() {
            return 0;
        }

        @Override
        public boolean isWorking() {
            return false;
        }
    };

    /** Returns the remaining quota for large messages. Only the caller's own deliveries reduce it. */
    long remainingLargeBytes();

    /** Charges the message that is emitted next. */
    void taken(int largeBytes);

    /** Returns the number of deliveries that are neither acknowledged nor given up. */
    int unsettled();

    /** Returns whether a message is in flight or will be retried. */
    boolean isWorking();
}
