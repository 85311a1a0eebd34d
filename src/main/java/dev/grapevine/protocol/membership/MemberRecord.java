package dev.grapevine.protocol.membership;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MetadataDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The stored state of one origin: a present member or a tombstone. */
final class MemberRecord {

    static final long NOT_ABSENT = Long.MIN_VALUE;

    private static final long NEVER = -1;

    final Origin origin;

    /** Null in the tombstone of an origin that was never in the local view. */
    @Nullable Member member;

    MemberStatus status;
    long incarnation;

    /** Not null while {@link MemberStatus#SUSPECT}. */
    @Nullable Suspicion suspicion;

    /** Whether events report the member as suspected, which claims from across a partition do not cause. */
    boolean isSuspicionReported;

    /** The accuser that declared it dead; not null while {@link MemberStatus#DEAD}. */
    @Nullable Origin declaredDeadBy;

    /** The time at which it last became a tombstone or returned from being one. */
    long setAt;

    /** When it was first suspected or removed, until it has been told of the members that it may have missed. */
    long absentSince = NOT_ABSENT;

    /** The earliest estimate of its start on this node's clock, or null if no handshake has given one. */
    @Nullable Long startedAt;

    /** Links in the table's list of tombstones. */
    @Nullable MemberRecord older;

    @Nullable MemberRecord newer;

    /** Its contribution to the {@link ViewHash} while it is present. */
    long hash;

    /** Whether a reference to this record outlives the step, so the table must not fold it. */
    boolean kept;

    /** The digest of its latest known metadata. The metadata in {@link #member} may be older. */
    MetadataDigest metadata = MetadataDigest.NONE;

    /** The hash of the metadata in {@link #member}. */
    private Bytes heldMetadata = Bytes.EMPTY;

    /** Whether it has had a direct link to this node, as opposed to being known only from gossip. */
    boolean met;

    /** Whether it was linked at the end of this node's initial sync. Its earlier epochs had ended by then. */
    boolean isInitialPeer;

    /** Whether it announced its own leave, which cannot be refuted. */
    boolean leftItself;

    /** Whether it was never in the view, and the subscribers have received a gap for it. */
    boolean wasMissed;

    private boolean returned;
    private long condemned = NEVER;
    private @Nullable Origin condemnedBy;
    private boolean verdictGossiped;
    private long reportedLeft = NEVER;
    private long refusedIn = NEVER;

    MemberRecord(Origin origin, @Nullable Member member, MemberStatus status, long incarnation) {
        this.origin = origin;
        this.member = member;
        this.status = status;
        this.incarnation = incarnation;
    }

    /** Creates the record of a member that is alive in incarnation 0 and has no other state. */
    static MemberRecord of(Member member) {
        MemberRecord record = new MemberRecord(member.origin(), member, MemberStatus.ALIVE, 0);
        record.hash = ViewHash.hashOf(member);
        return record;
    }

    /** Returns whether the stored metadata matches the latest known digest. */
    boolean hasMetadata() {
        return heldMetadata.equals(metadata.hash());
    }

    /** Marks the metadata as up to date and returns the member with it. */
    Member relabelled(Map<String, String> labels) {
        heldMetadata = metadata.hash();
        return Objects.requireNonNull(member).withMetadata(labels);
    }

    /** Returns the described member with the stored metadata. */
    Member withHeldMetadata(Member described) {
        return member == null ? described : described.withMetadata(member.metadata());
    }

    boolean isPresent() {
        return status.isPresent();
    }

    /** Returns whether {@link #of} would recreate this record, so that the table can fold it. */
    boolean isPlain() {
        return status == MemberStatus.ALIVE && incarnation == 0 && condemned == NEVER && !hasExtraState();
    }

    private boolean hasExtraState() {
        return kept || met || reportedLeft != NEVER || isLabelled();
    }

    private boolean isLabelled() {
        return !metadata.equals(MetadataDigest.NONE) || !heldMetadata.equals(metadata.hash());
    }

    /** Records that its address refused a connection while there was no link to it. */
    void refuses() {
        refusedIn = refusedIn == NEVER ? incarnation : refusedIn;
    }

    /** Records that its address accepted a connection. */
    void answers() {
        refusedIn = NEVER;
    }

    /** Returns whether its address is known to refuse connections from this node. */
    boolean isRefusing() {
        return refusedIn != NEVER;
    }

    /** Returns whether it has raised its incarnation since the refusal: it is alive, and only the path is blocked. */
    boolean isPathBlocked() {
        return isRefusing() && incarnation > refusedIn;
    }

    /** Records that it is present again after being declared dead. */
    void returned(long now) {
        returned = true;
        setAt = now;
    }

    boolean hasReturnedSince(long time) {
        return returned && isPresent() && setAt - time >= 0;
    }

    /** Records a remote verdict that has not been accepted yet, and returns whether it is new. */
    boolean condemn(long claimed, Origin accuser) {
        if (claimed <= condemned) {
            return false;
        }
        condemned = claimed;
        condemnedBy = accuser;
        verdictGossiped = false;
        return true;
    }

    /** Returns the remote verdict that has not been accepted yet, or null if there is none. */
    MemberRumor.@Nullable Dead verdict() {
        return isPresent() && condemnedBy != null && isCondemned()
                ? new MemberRumor.Dead(origin, condemned, condemnedBy)
                : null;
    }

    /** Marks the {@link #verdict} as gossiped, and returns true if it was not already. */
    boolean markVerdictGossiped() {
        boolean first = !verdictGossiped;
        verdictGossiped = true;
        return first;
    }

    boolean isCondemned() {
        return condemned >= incarnation;
    }

    /** Returns whether it has at least two accusers. */
    boolean isAgreed() {
        return suspicion != null && suspicion.accuserCount() >= 2;
    }

    /** Records a second-hand leave, which is not accepted while its link works, and returns whether it is new. */
    boolean reportLeft(long claimed) {
        boolean news = claimed > reportedLeft;
        reportedLeft = Math.max(reportedLeft, claimed);
        return news;
    }

    boolean isReportedLeft() {
        return isPresent() && reportedLeft >= incarnation;
    }

    /** Returns the incarnation to declare dead. It covers any remote verdict, which the member must refute as well. */
    long deadIncarnation() {
        return Math.max(incarnation, condemned);
    }

    /** Returns the record as claims, ordered so that a node that does not know the member can apply them. */
    List<MemberRumor> claims() {
        List<MemberRumor> claims = new ArrayList<>();
        if (status == MemberStatus.LEFT) {
            claims.add(new MemberRumor.Left(origin, incarnation));
        } else if (status == MemberStatus.DEAD) {
            claims.add(new MemberRumor.Dead(origin, incarnation, declaredDeadBy == null ? origin : declaredDeadBy));
        } else if (member != null) {
            claims.add(new MemberRumor.Alive(member, incarnation, metadata));
            if (suspicion != null) {
                suspicion
                        .accusers()
                        .forEach((accuser, evidence) ->
                                claims.add(new MemberRumor.Suspect(origin, incarnation, accuser, evidence)));
            }
        }
        return claims;
    }

    /** Returns the claim that the member has to refute (Lifeguard's buddy system, section IV-C), or null. */
    @Nullable MemberRumor accusation() {
        if (status == MemberStatus.LEFT) {
            return leftItself ? null : new MemberRumor.Left(origin, incarnation);
        }
        if (isReportedLeft()) {
            return new MemberRumor.Left(origin, reportedLeft);
        }
        MemberRumor.Dead verdict = verdict();
        if (verdict != null || status == MemberStatus.ALIVE) {
            return verdict;
        }
        List<MemberRumor> claims = claims();
        MemberRumor last = claims.isEmpty() ? null : claims.get(claims.size() - 1);
        return last instanceof MemberRumor.Alive ? null : last;
    }
}
