package dev.grapevine.runtime.limit;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.runtime.limit.BucketCall.Command;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a {@link BucketCore} knows of a member, and has yet to send to it. Times are on the core's own clock. */
final class BucketPeer {

    /** A request to this member, until its reply. */
    static final class Exchange {
        final BucketPeer peer;
        final BucketMessage message;
        final List<Command> commands;
        final long epoch;

        /** Whether it has failed, and is sent again at the next tick. */
        boolean isLost;

        /** Set by the shell. */
        Runnable cancellation = () -> {};

        Exchange(BucketPeer peer, BucketMessage message, List<Command> commands, long epoch) {
            this.peer = peer;
            this.message = message;
            this.commands = commands;
            this.epoch = epoch;
        }

        boolean isProbe() {
            return message.items().isEmpty();
        }

        boolean hasCopies() {
            return message.type() == BucketMessage.MERGE && !isProbe();
        }
    }

    final Member member;
    final MemberId id;

    /** The commands that it is to decide, and those that this member decides when it has asked for their buckets. */
    final List<Command> commands = new ArrayList<>();

    final List<Command> fetches = new ArrayList<>();

    /** The buckets that this member has written as their owner, and those that it hands over. */
    final Set<BucketKey> written = new LinkedHashSet<>();

    final Set<BucketKey> owed = new LinkedHashSet<>();

    /** The buckets of the only merge in flight. */
    final Set<BucketKey> sending = new LinkedHashSet<>();

    final Set<Exchange> open = new LinkedHashSet<>();

    boolean isSendingOwed;
    boolean isLeaving;
    boolean hasConfirmedLeave;
    boolean isSilent;

    /** Whether it has confirmed that this member has all of its writes to the keys that this member owns. */
    boolean isSynced;

    /** Its last reply, or the oldest open request if that is later. */
    long waitingSince;

    @Nullable Long heardAt;

    /** The earliest times of the next merge, and of the next request that no command needs. */
    long copyAt;

    long askAt;

    BucketPeer(Member member, long clock) {
        this.member = member;
        this.id = member.id();
        this.copyAt = clock;
        this.askAt = clock;
    }

    /** Returns whether its silence would matter. The probe of a silent member has no deadline. */
    boolean isAwaited() {
        return isSilent ? !open.stream().allMatch(Exchange::isProbe) : !open.isEmpty();
    }

    int openRuns() {
        int runs = 0;
        for (Exchange exchange : open) {
            runs += exchange.message.type() == BucketMessage.RUN ? 1 : 0;
        }
        return runs;
    }

    boolean isAsked() {
        return open.stream().anyMatch(exchange -> exchange.message.type() == BucketMessage.SYNC);
    }

    boolean isOwed() {
        return !owed.isEmpty() || isSendingOwed;
    }

    boolean lacks(BucketKey key) {
        return written.contains(key) || owed.contains(key) || sending.contains(key);
    }

    /** Takes back the merge in flight, whose fate is unknown. */
    void requeue() {
        owed.addAll(sending);
        sending.clear();
        isSendingOwed = false;
    }
}
