package dev.grapevine.wire;

import dev.grapevine.protocol.step.DialFailure;

/**
 * The handshake message that informs a peer why it was not admitted.
 *
 * @param failure the kind of failure, which must be one that a responding peer can report
 * @param detail a human-readable description, truncated to {@value #MAX_DETAIL_LENGTH} characters
 * @hidden
 */
public record Refusal(DialFailure failure, String detail) {

    /** The maximum length of the detail, in characters. */
    public static final int MAX_DETAIL_LENGTH = 256;

    /**
     * Validates the failure and truncates the detail.
     *
     * @throws IllegalArgumentException if the failure implies that there was no response; for example, a peer that
     *     responds cannot claim that nothing is listening
     */
    public Refusal {
        if (!isReportedByPeer(failure)) {
            throw new IllegalArgumentException(
                    "failure must be one that a responding peer can report, but was " + failure);
        }
        detail = detail.length() <= MAX_DETAIL_LENGTH ? detail : detail.substring(0, MAX_DETAIL_LENGTH);
    }

    static boolean isReportedByPeer(DialFailure failure) {
        return switch (failure) {
            case FOREIGN_CLUSTER,
                    WRONG_VERSION,
                    NOT_A_PEER,
                    SELF,
                    SUPERSEDED,
                    PREDECESSOR,
                    DUPLICATE,
                    NOT_TRUSTED,
                    NOT_READY -> true;
            case CONNECTION_REFUSED, CLOSED, TIMEOUT, UNREACHABLE -> false;
        };
    }
}
