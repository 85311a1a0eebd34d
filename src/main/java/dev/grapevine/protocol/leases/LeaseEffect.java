package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Time;
import org.jspecify.annotations.Nullable;

/** What {@link LeaseCore} asks of its runtime. Effects must be applied in order. */
public sealed interface LeaseEffect {

    /** Why a request was refused or a lease was lost. */
    enum Reason {
        /** The quorum did not confirm in time. */
        UNCONFIRMED,
        /** Another attempt to acquire or release the lease has not ended. */
        UNDECIDED,
        /** Another member has held the lease with a higher token. */
        SUPERSEDED,
        /** This member has left, and no other remains. */
        ORPHANED,
        STOPPING
    }

    /** Writes an entry to the local replica, or removes it if the claim is null. */
    record Write(ClaimKey key, @Nullable Claim claim) implements LeaseEffect {}

    /**
     * Waits until a quorum has all earlier writes. Must be answered with {@link LeaseCore#confirmed}.
     *
     * @param reads whether this member must then catch up with a quorum
     */
    record Confirm(long id, Quorum quorum, boolean reads, long timeout) implements LeaseEffect {}

    /** An effect on one request. */
    sealed interface OfRequest extends LeaseEffect {
        long request();
    }

    /** The lease is valid for {@link LeaseTerms#validity} from {@code confirmedAt}. */
    record Granted(long request, long token, Time confirmedAt) implements OfRequest {}

    /** Replaces the time from which the lease is valid. It may move back when the member leaves. */
    record Renewed(long request, Time confirmedAt) implements OfRequest {}

    /** The request is refused, because the lease was still held after its wait. */
    record Held(long request, String owner) implements OfRequest {}

    record Refused(long request, Reason reason) implements OfRequest {}

    /** A request without a time limit has no quorum, and keeps trying. */
    record Stalled(long request) implements OfRequest {}

    record Lost(long request, Reason reason) implements OfRequest {}

    /** Answers {@link LeaseCore#release}. */
    record Released(long request) implements OfRequest {}
}
