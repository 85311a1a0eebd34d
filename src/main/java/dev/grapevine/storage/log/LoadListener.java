package dev.grapevine.storage.log;

/** Follows the loading of a directory. */
public interface LoadListener {

    /** Reports progress after each block. An exception aborts the load. */
    void progress(long bytes, long total);

    /** Reports a file that is damaged from an offset on, under the name that it is kept by. */
    void damaged(String file, long offset);

    /** Reports a file that should exist. */
    void missing(String file);

    /** Reports the number of changes that were left out because they depend on lost ones. */
    void skipped(long changes);
}
