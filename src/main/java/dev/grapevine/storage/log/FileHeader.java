package dev.grapevine.storage.log;

import dev.grapevine.membership.Origin;

/**
 * The first record of every file.
 *
 * @param writer the run of the member that created the file
 * @param previous the end of the log that this one continues
 */
record FileHeader(String cluster, Origin writer, LogEnd previous) {

    /** The length up to which the log with a salt is on disk. Anything beyond it is ignored. */
    record LogEnd(int salt, long length) {
        static final LogEnd NONE = new LogEnd(0, 0);

        /** Like {@link #NONE}, and tells that the file does not continue a backup either. */
        static final LogEnd NO_BACKUP = new LogEnd(0, 1);
    }
}
