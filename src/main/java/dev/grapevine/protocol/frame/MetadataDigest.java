package dev.grapevine.protocol.frame;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.Hashes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Map;
import java.util.TreeMap;

/**
 * A digest of a member's metadata. It is gossiped instead of the metadata, and lets a member check whether its copy is
 * current.
 *
 * @param version the incarnation number at which the member set the metadata, so that a later version always comes with
 *     a later update
 * @param hash the first {@value #HASH_BYTES} bytes of the SHA-256 of the entries in key order, with each string encoded
 *     as its byte length (4 bytes, big-endian) followed by its UTF-8; empty for empty metadata
 * @hidden
 */
public record MetadataDigest(long version, Bytes hash) {

    /** The hash length for non-empty metadata, in bytes. */
    public static final int HASH_BYTES = 16;

    /** The digest of a member that has never had metadata. */
    public static final MetadataDigest NONE = new MetadataDigest(0, Bytes.EMPTY);

    /**
     * Computes the digest of metadata.
     *
     * @param version the incarnation number at which the metadata was set
     * @param metadata the metadata
     */
    public static MetadataDigest of(long version, Map<String, String> metadata) {
        return version == 0 && metadata.isEmpty() ? NONE : new MetadataDigest(version, hashOf(metadata));
    }

    /** Returns whether the metadata has this digest's hash. */
    public boolean matches(Map<String, String> metadata) {
        return hash.equals(hashOf(metadata));
    }

    private static Bytes hashOf(Map<String, String> metadata) {
        if (metadata.isEmpty()) {
            return Bytes.EMPTY;
        }
        MessageDigest sha = Hashes.sha256();
        new TreeMap<>(metadata).forEach((key, value) -> {
            add(sha, key);
            add(sha, value);
        });
        return Bytes.wrap(sha.digest(), 0, HASH_BYTES);
    }

    private static void add(MessageDigest sha, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        sha.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.length));
        sha.update(bytes);
    }
}
