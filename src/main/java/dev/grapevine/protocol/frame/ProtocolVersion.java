package dev.grapevine.protocol.frame;

/**
 * The protocol versions of this release and of the previous one. Peers outside this range are refused.
 *
 * @hidden
 */
public final class ProtocolVersion {

    public static final int CURRENT = 7;
    public static final int OLDEST = 7;

    /** The first release that speaks {@link #OLDEST}, through which earlier ones must be upgraded. */
    public static final String OLDEST_RELEASE = "0.5.0";

    private ProtocolVersion() {}
}
