package dev.grapevine.protocol.peer;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The failure detector's verdict on each member. */
public interface MemberView {

    /** Returns a live view of the present members, sorted by origin. It includes this one from its join to its leave. */
    Map<Origin, Member> present();

    /** Returns a member's status, or null if the member is unknown. */
    @Nullable MemberStatus status(Origin member);

    /** Returns the member if it has left, and may still be stopping. */
    @Nullable Member departed(Origin member);

    default boolean isPresent(Origin member) {
        return present().containsKey(member);
    }

    default boolean hasLeft(Origin member) {
        return status(member) == MemberStatus.LEFT;
    }
}
