package dev.grapevine.runtime.support;

/**
 * Classifies errors thrown by user code that decodes a payload. A deeply nested payload can cause a
 * {@link StackOverflowError} in a recursive codec, and a payload of another version a {@link LinkageError}. Both are
 * specific to that payload, so the next one may decode normally.
 */
public final class DecodingErrors {

    private DecodingErrors() {}

    /** Rethrows an {@link OutOfMemoryError}, which does not indicate a bad payload. */
    public static void throwIfOutOfMemory(Throwable error) {
        if (error instanceof OutOfMemoryError memory) {
            throw memory;
        }
    }
}
