package dev.grapevine.protocol.frame;

/**
 * The protocol versions that this release speaks. Peers outside this range are refused.
 *
 * <p>Each release raises {@link #CURRENT}, so that a later one can refuse its predecessors. A new frame is
 * sent only to the peers that speak its version.
 *
 * @hidden
 */
public final class ProtocolVersion {

    public static final int CURRENT = 9;
    public static final int OLDEST = 8;

    /** The first version that answers a {@link ClockFrame.Query}. */
    public static final int CLOCKS = 9;

    /** The first release that speaks {@link #OLDEST}, through which earlier ones must be upgraded. */
    public static final String OLDEST_RELEASE = "0.9.0";

    private ProtocolVersion() {}
}
