package dev.grapevine.storage.log;

import dev.grapevine.storage.StorageException;
import java.io.IOException;
import java.util.List;
import reactor.core.scheduler.Scheduler;

/**
 * The directory in which a node stores its state. Applications pass a {@code Path} to the builder instead; the
 * simulator implements this interface to inject faults.
 *
 * <p>Methods may block, and are called from two workers of {@link #newScheduler()} concurrently. A created, renamed or
 * deleted file survives a power cut only after {@link #syncDirectory()}.
 */
public interface Disk {

    /**
     * Describes a file for messages.
     *
     * @param name the file's name, or the empty string for the directory
     * @return its full path
     */
    String locate(String name);

    /**
     * Creates the scheduler on which a node makes all other calls. The node disposes it after {@link #unlock()}.
     *
     * @return a scheduler whose first two workers can block independently
     */
    Scheduler newScheduler();

    /**
     * Creates the directory if necessary, and locks it until {@link #unlock()} or the end of the process.
     *
     * @throws IOException if the directory cannot be written to
     * @throws StorageException if another node holds the lock
     */
    void lock() throws IOException;

    /**
     * Releases the lock.
     *
     * @throws IOException if that fails
     */
    void unlock() throws IOException;

    /**
     * Checks that the node still holds the lock, and that a name still leads to the file that it created. It is called
     * after each sync that a write waits for, so it must be cheap. By default neither can be lost.
     *
     * @param name the file's name, or the empty string to check only the lock
     * @throws IOException if the next start would read another file, or another node could use the directory
     */
    default void verify(String name) throws IOException {}

    /**
     * Lists the directory.
     *
     * @return the names of the files, in any order
     * @throws IOException if the directory cannot be read
     */
    List<String> list() throws IOException;

    /**
     * Creates a file.
     *
     * @param name the name, which must not exist
     * @return the empty file, open for appending
     * @throws IOException if it cannot be created
     */
    DiskFile create(String name) throws IOException;

    /**
     * Opens a file.
     *
     * @param name the name
     * @return the file, open for reading and syncing
     * @throws IOException if it cannot be opened
     */
    DiskFile open(String name) throws IOException;

    /**
     * Renames a file atomically.
     *
     * @param from the current name
     * @param to the new name
     * @throws IOException if it cannot be renamed
     */
    void rename(String from, String to) throws IOException;

    /**
     * Deletes a file, if it exists.
     *
     * @param name the name
     * @throws IOException if it cannot be deleted
     */
    void delete(String name) throws IOException;

    /**
     * Makes the names in the directory durable.
     *
     * @throws IOException if that fails
     */
    void syncDirectory() throws IOException;

    /**
     * Reads the record by which a node recognizes the files that its previous run wrote.
     *
     * @return the last record, or an empty array if there is none or the files may have been copied or restored since.
     *     By default there is none, and every start treats the directory as a restored one
     * @throws IOException if it cannot be read
     */
    default byte[] readIdentity() throws IOException {
        return new byte[0];
    }

    /**
     * Returns whether the record of {@link #readIdentity()} was written as final.
     *
     * @return false only if there is a record, and its node has not finished writing
     * @throws IOException if it cannot be read
     */
    default boolean isIdentityFinal() throws IOException {
        return true;
    }

    /**
     * Durably replaces the record of {@link #readIdentity()}, or discards it if there is no space. Does nothing by default.
     *
     * @param record at most 256 bytes
     * @param isFinal whether the node has finished writing to the directory
     * @throws IOException if the earlier record may still be read
     */
    default void writeIdentity(byte[] record, boolean isFinal) throws IOException {}

    /**
     * Replaces the record of {@link #writeIdentity} after each sync of the log, so it must be cheap. A power cut may
     * undo it. Does nothing by default.
     *
     * @param record as many bytes as the record that it replaces
     * @throws IOException if it cannot be written
     */
    default void updateIdentity(byte[] record) throws IOException {}
}
