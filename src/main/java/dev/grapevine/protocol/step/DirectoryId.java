package dev.grapevine.protocol.step;

/**
 * Identifies a storage directory across the runs that use it. Both parts are random and never 0.
 *
 * @param directory changes when the files are not the ones that the previous run wrote: they are new, copied or restored
 * @param history also changes when the previous run may have confirmed a write that the directory lacks
 * @hidden
 */
public record DirectoryId(long directory, long history) {

    /** Stands for a member without storage, and matches no directory. */
    public static final DirectoryId NONE = new DirectoryId(0, 0);
}
