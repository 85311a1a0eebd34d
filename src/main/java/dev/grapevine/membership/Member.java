package dev.grapevine.membership;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * A cluster member, as it describes itself. The origin identifies it; the other components are descriptive.
 *
 * @param origin the member's id and epoch
 * @param name a human-readable name, such as {@code orders-3}, which need not be unique; 1 to 128 characters
 * @param address the address at which peers connect to it
 * @param zone its failure domain, such as an availability zone, or empty if unknown; up to 64 characters
 * @param metadata application-defined labels: at most {@value #MAX_METADATA_ENTRIES} entries and
 *     {@value #MAX_METADATA_CHARS} characters in total; unmodifiable and sorted by key
 */
public record Member(Origin origin, String name, Address address, String zone, Map<String, String> metadata) {

    /** The maximum number of metadata entries. */
    public static final int MAX_METADATA_ENTRIES = 64;

    /** The maximum total length of all metadata keys and values, in characters. */
    public static final int MAX_METADATA_CHARS = 4096;

    /** The maximum length of a name, in characters. */
    public static final int MAX_NAME_LENGTH = 128;

    /** The maximum length of a zone, in characters. */
    public static final int MAX_ZONE_LENGTH = 64;

    /**
     * Validates the limits and copies the metadata.
     *
     * @throws IllegalArgumentException if the name is blank or a limit is exceeded
     */
    public Member {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("name must have 1 to " + MAX_NAME_LENGTH + " characters, but "
                    + (name.isBlank() ? "was blank" : "had " + name.length()));
        }
        if (zone.length() > MAX_ZONE_LENGTH) {
            throw new IllegalArgumentException(
                    "zone must have at most " + MAX_ZONE_LENGTH + " characters, but had " + zone.length());
        }
        checkMetadata(metadata);
        metadata = Collections.unmodifiableMap(new TreeMap<>(metadata));
    }

    /**
     * Validates metadata against the limits.
     *
     * @param metadata the metadata to validate
     * @throws IllegalArgumentException if it has too many entries or characters, or cannot be encoded as UTF-8
     */
    public static void checkMetadata(Map<String, String> metadata) {
        int chars = 0;
        for (Map.Entry<String, String> label : metadata.entrySet()) {
            chars += label.getKey().length() + label.getValue().length();
            if (!isText(label.getKey()) || !isText(label.getValue())) {
                throw new IllegalArgumentException(
                        "metadata must be valid Unicode, but entry '" + label.getKey() + "' has an unpaired surrogate");
            }
        }
        if (metadata.size() > MAX_METADATA_ENTRIES || chars > MAX_METADATA_CHARS) {
            throw new IllegalArgumentException("metadata must have at most " + MAX_METADATA_ENTRIES + " entries and "
                    + MAX_METADATA_CHARS + " characters, but had " + metadata.size() + " and " + chars);
        }
    }

    private static boolean isText(String text) {
        return text.codePoints()
                .noneMatch(point -> point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE);
    }

    /**
     * Returns this member with the given metadata.
     *
     * @param metadata the new metadata
     * @return a copy, or this member if the metadata is unchanged
     * @throws IllegalArgumentException if a limit is exceeded
     */
    public Member withMetadata(Map<String, String> metadata) {
        return metadata.equals(this.metadata) ? this : new Member(origin, name, address, zone, metadata);
    }

    /**
     * Returns the member's id.
     *
     * @return the id of its origin
     */
    public MemberId id() {
        return origin.id();
    }

    @Override
    public String toString() {
        return name + "(" + origin + " " + address + ")";
    }
}
