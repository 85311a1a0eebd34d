package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * What a call writes, which decides whether it waits for the initial sync.
 *
 * @param key the key, or null if it may write any
 * @param length the bytes that the call retains while it waits
 * @param needsState whether its outcome depends on what other members have written
 */
public record WriteScope(String store, @Nullable Bytes key, int length, boolean needsState) {

    /** The scope of a call that only waits for the sync, and holds back no other. */
    public static final WriteScope READ = new WriteScope("", null, 0, true);
}
