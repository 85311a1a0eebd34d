package dev.grapevine.storage;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a node's storage.
 *
 * <p>After a failure, the node retries with a snapshot after 1 s, and then at intervals of up to 30 s. A snapshot needs
 * space beside the old files. A moved or deleted directory and a lost lock are failures too, and are detected within
 * 10 s.
 *
 * <p>A damaged snapshot is replaced by the previous one and its log. A damaged log loses one block, and the later
 * changes of the same keys. In a copied directory or on Windows, the truncation or deletion of the newest log can go
 * undetected.
 *
 * @param location the directory
 * @param sync the sync policy
 * @param diskBytes the size of the snapshots and logs
 * @param queuedBytes the approximate size of the changes that wait to be written
 * @param failure why the log or a snapshot cannot be written, with the file's name; null if both can. The node keeps
 *     running from memory and retries
 * @param damagedFiles the files that were found to be damaged or missing at the start. Damaged files are listed
 *     until an operator deletes them
 */
public record StorageStatus(
        String location,
        SyncPolicy sync,
        long diskBytes,
        long queuedBytes,
        @Nullable String failure,
        List<String> damagedFiles) {

    /** Copies the list. */
    public StorageStatus {
        damagedFiles = List.copyOf(damagedFiles);
    }
}
