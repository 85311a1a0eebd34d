package dev.grapevine.protocol.frame;

/**
 * The protocol versions that this release speaks. Peers outside this range are refused.
 *
 * <p>Each release raises {@link #CURRENT}, so that a later one can refuse its predecessors. The releases 0.5.0 to 0.8.0
 * all speak version 7. They are therefore all admitted, although only 0.8.0 is supported.
 *
 * @hidden
 */
public final class ProtocolVersion {

    public static final int CURRENT = 8;
    public static final int OLDEST = 7;

    /** The first version that forwards writes along broadcast trees. */
    public static final int WRITE_TREES = 8;

    /** The first version that forwards {@link OverlayFrame.Vacancy} walks. */
    public static final int VACANCIES = 8;

    /** The first version that reads {@link DisseminationFrame.UnknownStream}. */
    public static final int UNKNOWN_STREAMS = 8;

    /** The first release that speaks {@link #OLDEST}, through which earlier ones must be upgraded. */
    public static final String OLDEST_RELEASE = "0.5.0";

    private ProtocolVersion() {}
}
