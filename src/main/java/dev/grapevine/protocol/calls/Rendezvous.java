package dev.grapevine.protocol.calls;

import static dev.grapevine.internal.Hashes.fnvOfChars;
import static dev.grapevine.internal.Hashes.mix64;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Assigns keys to members by rendezvous hashing, so that only the keys of a member that comes or goes move. */
public final class Rendezvous {

    private Rendezvous() {}

    /** Returns the owner of a key, or null if there are no members. All versions must compute the same owner. */
    public static @Nullable Member owner(String key, List<Member> members) {
        long hash = fnvOfChars(key);
        Member owner = null;
        long best = Long.MIN_VALUE;
        for (Member member : members) {
            long score = rank(hash, member.id());
            if (score >= best) {
                best = score;
                owner = member;
            }
        }
        return owner;
    }

    /** Returns a member's rank for a key's hash. The highest wins. */
    public static long rank(long hash, MemberId member) {
        return mix64(mix64(hash ^ member.high()) ^ member.low());
    }
}
