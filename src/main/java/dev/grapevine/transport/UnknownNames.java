package dev.grapevine.transport;

import java.net.UnknownHostException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Tells the answer that a name does not exist from a lookup that got no answer. The JDK reports both as an
 * {@link UnknownHostException}, so a failure of the application's own lookup differs only in the system resolver's text.
 * A text that is not recognized is no answer, which delays a start instead of losing data.
 *
 * @hidden
 */
@NullMarked
public final class UnknownNames {

    /** The texts for an unknown name, and for a name without addresses, of glibc, musl, macOS and Windows. */
    private static final List<String> REASONS = List.of(
            "Name or service not known",
            "No address associated with hostname",
            "Name does not resolve",
            "Name has no usable address",
            "nodename nor servname provided, or not known",
            "No such host is known");

    private static final int MAX_CAUSES = 16;

    private static final class Answer extends UnknownHostException {
        private static final long serialVersionUID = 1;

        Answer(String message) {
            super(message);
        }

        @Override
        @SuppressWarnings("OverrideThrowableToString") // the log need not name this class
        public String toString() {
            return UnknownHostException.class.getName() + ": " + getMessage();
        }
    }

    private UnknownNames() {}

    /**
     * Creates a failure that {@link #isAnswer} recognizes whatever its message.
     *
     * @param message the message
     * @return the failure
     */
    public static UnknownHostException answer(String message) {
        return new Answer(message);
    }

    /**
     * Tests whether a failure is the answer that a name does not exist.
     *
     * @param failure the error of a lookup
     * @return whether it or one of its causes is that answer
     */
    public static boolean isAnswer(Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage());
            if (cause instanceof Answer
                    || (cause instanceof UnknownHostException
                            && REASONS.stream().anyMatch(text::contains))) {
                return true;
            }
        }
        return false;
    }
}
