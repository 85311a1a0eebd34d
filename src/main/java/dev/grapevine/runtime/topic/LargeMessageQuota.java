package dev.grapevine.runtime.topic;

/** How many bytes of large messages a subscriber may be given before it is done with those that it was given. */
interface LargeMessageQuota {

    /** Of a subscriber that is done with each message as it is given. */
    LargeMessageQuota UNLIMITED = new LargeMessageQuota() {
        @Override
        public long remaining() {
            return Long.MAX_VALUE;
        }

        @Override
        public void taken(int bytes) {}
    };

    /** How many bytes more; only who takes them makes it less. */
    long remaining();

    /** The message that is given next takes so many. */
    void taken(int bytes);
}
