package dev.grapevine.internal;

import org.jspecify.annotations.NullMarked;

/** A codec of keys whose unsorted encoding is not that of the codec of values from which it was derived. */
@NullMarked
public interface SortingCodec {

    /** Returns the codec that writes keys in iteration order, as some are stored. Its {@code forKeys()} is this one. */
    Object unsorted();
}
