package dev.grapevine.request;

import dev.grapevine.membership.Member;
import org.jspecify.annotations.Nullable;

/**
 * Signals that the handler failed, or that the request or its reply could not be decoded. Only the text of the remote
 * error crosses the network; the responder logs its stack trace.
 */
public final class RemoteFailureException extends RequestException {

    private static final long serialVersionUID = 1;

    /** The responder; not serialized. */
    private final transient Member responder;

    /** The description of the remote error. */
    private final String reason;

    /**
     * Creates the exception.
     *
     * @param call a description of the call, such as {@code Request to service 'prices'}
     * @param responder the member on which the call failed
     * @param reason the description of the remote error
     * @param cause the local error if a reply could not be decoded, or null
     */
    public RemoteFailureException(String call, Member responder, String reason, @Nullable Throwable cause) {
        super(call + ": " + reason, cause);
        this.responder = responder;
        this.reason = reason;
    }

    /** {@return the member on which the call failed} */
    public Member responder() {
        return responder;
    }

    /**
     * Returns the description of the remote error, such as {@code IllegalArgumentException: unknown product}.
     *
     * @return at most 512 characters, without control characters
     */
    public String reason() {
        return reason;
    }
}
