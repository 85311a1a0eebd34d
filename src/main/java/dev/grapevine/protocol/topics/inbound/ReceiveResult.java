package dev.grapevine.protocol.topics.inbound;

/** The outcome of receiving a run or an announcement. */
enum ReceiveResult {
    /** At least one message was new. */
    FRESH,
    /** All messages were already known. */
    DUPLICATE,
    /** A known but missing large message was announced again. */
    RESUMED,
    /** The new messages were refused for lack of capacity. */
    REFUSED
}
