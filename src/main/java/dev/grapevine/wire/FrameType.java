package dev.grapevine.wire;

/** The type codes of frames. A code is never reused for another type. */
final class FrameType {

    static final int PING = 0x01;
    static final int ACK = 0x02;
    static final int PING_REQUEST = 0x03;
    static final int NACK = 0x04;
    static final int GOSSIP = 0x05;
    static final int SYNC = 0x06;
    static final int LEAVE = 0x07;
    static final int LEAVE_ACK = 0x08;
    static final int METADATA_REQUEST = 0x09;
    static final int METADATA = 0x0a;
    static final int SYNC_DIGEST = 0x0b;
    static final int SYNC_BUCKETS = 0x0c;
    static final int SYNC_HASHES = 0x0d;
    static final int SYNC_REQUEST = 0x0e;

    static final int PUBLICATIONS = 0x10;
    static final int STREAM_DIGEST = 0x11;
    static final int STREAM_QUERY = 0x12;
    static final int PULL = 0x13;
    static final int UNAVAILABLE = 0x14;
    static final int GRAFT = 0x15;
    static final int PRUNE = 0x16;
    static final int ANNOUNCEMENT = 0x17;
    static final int CHUNK_REQUEST = 0x18;
    static final int CHUNK = 0x19;
    static final int RELAYED = 0x1a;
    static final int CREDIT = 0x1b;
    static final int CREDIT_REQUEST = 0x1c;
    static final int INTEREST = 0x1d;
    static final int STREAM_CLOCK = 0x1e;
    static final int RESUMED = 0x1f;

    static final int OPERATIONS = 0x20;
    static final int STORE_DIGEST = 0x21;
    static final int STATE_REQUEST = 0x22;
    static final int STATE_OFFER = 0x23;
    static final int STATE_CHUNK = 0x24;
    static final int STORE_LIST = 0x25;
    static final int STORE_SUMMARY = 0x26;
    static final int APPLIED_QUERY = 0x27;
    static final int APPLIED = 0x28;
    static final int RANGE_QUERY = 0x29;
    static final int STATE_OUTLINE = 0x2a;
    static final int RANGE_SUMS = 0x2b;
    static final int RANGE_ENTRIES = 0x2c;
    static final int INVENTORY_QUERY = 0x2d;
    static final int INVENTORY = 0x2e;
    static final int APPLIED_RECOVERING = 0x2f;

    static final int NEIGHBOUR = 0x30;
    static final int RELEASE = 0x31;
    static final int DISCONNECT = 0x32;
    static final int JOIN = 0x33;
    static final int FORWARD_JOIN = 0x34;
    // 0x35 and 0x36 are reserved.
    static final int KEEP = 0x37;
    static final int VACANCY = 0x38;

    static final int OFFER = 0x40;
    static final int ANSWER = 0x41;
    static final int VERDICTS = 0x42;
    static final int TREE_UPDATE = 0x43;

    static final int CALL_SEGMENT = 0x50;

    static final int HISTORY_QUERY = 0x60;
    static final int HISTORY = 0x61;
    static final int UNKNOWN_STREAM = 0x62;

    static final int COMPRESSED = 0x70;
    static final int SETTLED_QUERY = 0x71;
    static final int SETTLED_ANSWER = 0x72;
    static final int IDLE_SUMMARY = 0x73;

    static final int CLOCK_QUERY = 0x78;
    static final int CLOCK_ANSWER = 0x79;

    private FrameType() {}
}
