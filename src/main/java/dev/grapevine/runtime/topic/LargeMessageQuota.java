package dev.grapevine.runtime.topic;

/** Limits the bytes of large messages that a subscriber has received and not finished processing. */
interface LargeMessageQuota {

    /** The quota of a subscriber that finishes each message as it receives it. */
    LargeMessageQuota UNLIMITED = new LargeMessageQuota() {
        @Override
        public long remaining() {
            return Long.MAX_VALUE;
        }

        @Override
        public void taken(int bytes) {}
    };

    /** Returns the remaining bytes. Only the caller's own deliveries reduce them. */
    long remaining();

    /** Charges the message that is emitted next. */
    void taken(int bytes);
}
