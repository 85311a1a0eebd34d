package dev.grapevine.codec;

import java.io.InvalidClassException;
import java.io.NotSerializableException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A codec's failure that may be logged or sent to a peer, because its message quotes no value.
 *
 * <p>Any other exception may quote the codec's input, as that of {@code Integer.parseInt} does, and so may its causes
 * and suppressed exceptions. Grapevine therefore logs it only through {@link #redact} or {@link #describe}.
 */
public final class CodecException extends IllegalArgumentException {

    private static final long serialVersionUID = 1;

    /** Ends a cyclic chain of causes. */
    private static final int MAX_CAUSES = 8;

    /**
     * Creates a failure whose message survives redaction.
     *
     * @param message the explanation, which must contain no part of a key or value
     */
    public CodecException(String message) {
        super(message);
    }

    /**
     * Returns a substitute for a failure.
     *
     * @param failure any exception
     * @return an exception with its {@linkplain #describe description}, its root cause's stack trace, and no cause
     */
    public static CodecException redact(Throwable failure) {
        List<Throwable> chain = chainOf(failure);
        CodecException redacted = new CodecException(describe(failure));
        redacted.setStackTrace(chain.get(chain.size() - 1).getStackTrace());
        return redacted;
    }

    /**
     * Describes a failure without the messages that may quote a value.
     *
     * @param failure any exception
     * @return the classes of the failure and its causes, and the code that threw
     */
    public static String describe(Throwable failure) {
        List<Throwable> chain = chainOf(failure);
        Throwable root = chain.get(chain.size() - 1);
        String classes = chain.stream().map(CodecException::summary).collect(Collectors.joining("; caused by "));
        return root instanceof CodecException ? classes : classes + placeOf(root);
    }

    private static List<Throwable> chainOf(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(MAX_CAUSES)
                .toList();
    }

    private static String summary(Throwable failure) {
        if (failure instanceof CodecException) {
            return String.valueOf(failure.getMessage());
        }
        boolean isAboutClasses = failure instanceof LinkageError
                || failure instanceof InvalidClassException
                || failure instanceof NotSerializableException;
        return (isAboutClasses ? failure.toString() : failure.getClass().getName())
                + Arrays.stream(failure.getSuppressed())
                        .filter(CodecException.class::isInstance)
                        .map(detail -> " (" + detail.getMessage() + ")")
                        .collect(Collectors.joining());
    }

    /** Skips the JDK's frames, since the caller of {@code parseInt} is what the operator looks for. */
    private static String placeOf(Throwable failure) {
        return Arrays.stream(failure.getStackTrace())
                .filter(frame -> !frame.getClassName().startsWith("java."))
                .findFirst()
                .map(frame -> " at " + frame)
                .orElse("");
    }
}
