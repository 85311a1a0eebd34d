package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Assigns keys to members by rendezvous hashing, so that only the keys of a member that comes or goes move. */
public final class Rendezvous {

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private Rendezvous() {}

    /** Returns the owner of a key, or null if there are no members. All versions must compute the same owner. */
    public static @Nullable Member owner(String key, List<Member> members) {
        long hash = FNV_OFFSET;
        for (int i = 0; i < key.length(); i++) {
            hash = (hash ^ key.charAt(i)) * FNV_PRIME;
        }
        Member owner = null;
        long best = Long.MIN_VALUE;
        for (Member member : members) {
            long score = mix(mix(hash ^ member.id().high()) ^ member.id().low());
            if (score >= best) {
                best = score;
                owner = member;
            }
        }
        return owner;
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }
}
