package dev.grapevine.storage;

import org.jspecify.annotations.Nullable;

/**
 * A failure of a node's storage. The message names the file and the cause.
 *
 * <p>It fails {@code start()} if the directory cannot be used. With {@link SyncPolicy#CONFIRMED} it also fails the
 * confirmed calls that too few disks can store, and with {@link SyncPolicy#ALWAYS} the writes that this member cannot
 * store. Such a write is not undone: it is visible, it replicates, and it is stored when the disk recovers. Under every
 * policy, it fails a change of enqueued jobs that no member can store.
 */
public final class StorageException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception.
     *
     * @param message what failed, with the file's name
     * @param cause the underlying error, or null
     */
    public StorageException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
