package dev.grapevine.replicated;

import org.jspecify.annotations.Nullable;

/**
 * Signals that a key has a value that this member's codec cannot decode, typically because a newer version of the
 * application wrote it. The entry is unchanged.
 *
 * @see ReplicatedMap#withLenientReads()
 */
public final class UnreadableEntryException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    private final transient @Nullable Object key;

    /**
     * Creates the exception.
     *
     * @param message the map and its codec
     * @param key the entry's key
     * @param cause describes the codec's failure without quoting the value, if known
     */
    public UnreadableEntryException(String message, Object key, @Nullable Throwable cause) {
        super(message, cause);
        this.key = key;
    }

    /**
     * Returns the entry's key. The message omits it, because keys can be secrets.
     *
     * @return the key, or null if this exception was deserialized
     */
    public @Nullable Object key() {
        return key;
    }
}
