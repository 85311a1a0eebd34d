package dev.grapevine.protocol.leases;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;

/**
 * The key of a {@link Claim}. Only its owner writes it.
 *
 * @param name ends with a slash
 * @param owner has no slash
 */
public record ClaimKey(String name, String owner) {

    public static String ownerOf(Origin member) {
        return member.id() + "@" + member.epoch();
    }

    /** Returns the key of the entry that renews a member's claims with the given {@link Claim#timeout}. */
    static ClaimKey heartbeat(String owner, long timeout) {
        return new ClaimKey("heartbeat:" + timeout + "/", owner);
    }

    public Bytes encode() {
        return Bytes.utf8(name + owner);
    }

    public static ClaimKey decode(Bytes bytes) {
        String key = bytes.utf8();
        int split = key.lastIndexOf('/') + 1;
        return new ClaimKey(key.substring(0, split), key.substring(split));
    }
}
