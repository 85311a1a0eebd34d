package dev.grapevine.request;

import dev.grapevine.membership.Member;

/**
 * Signals that a call was sent but its result never arrived, because it timed out or the responder was lost. The
 * handler may have run in whole, in part or not at all, so only an idempotent call is safe to repeat.
 */
public final class OutcomeUnknownException extends RequestException {

    private static final long serialVersionUID = 1;

    /** The responder; not serialized. */
    private final transient Member responder;

    /**
     * Creates the exception.
     *
     * @param message the name of the service and the reason
     * @param responder the member to which the call was sent
     */
    public OutcomeUnknownException(String message, Member responder) {
        super(message, null);
        this.responder = responder;
    }

    /** {@return the member to which the call was sent} */
    public Member responder() {
        return responder;
    }
}
