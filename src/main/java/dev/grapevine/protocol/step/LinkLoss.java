package dev.grapevine.protocol.step;

/** The reason why a link closed. */
public enum LinkLoss {
    /** The peer reset or closed the connection. */
    LOST,
    /** The peer exceeded the silence timeout. */
    SILENT,
    /** The peer violated the protocol. */
    MALFORMED,
    /** This node closed the link. */
    LOCAL
}
