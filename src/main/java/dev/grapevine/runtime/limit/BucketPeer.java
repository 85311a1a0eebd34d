package dev.grapevine.runtime.limit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.grapevine.membership.Member;
import dev.grapevine.runtime.limit.BucketCall.Command;
import dev.grapevine.runtime.limit.BucketMessage.Kind;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Tracks whether a member answers, and whether it may have later copies of this member's buckets. */
final class BucketPeer {

    /** How long commands wait for a peer. The rest of their time is for the member that stands in. */
    static final long TIMEOUT_NANOS = MILLISECONDS.toNanos(750);

    /** Replaces the timeout if the peer is silent for another member, and has long sent this one nothing. */
    private static final long CONFIRM_SILENCE_NANOS = MILLISECONDS.toNanos(150);

    private static final long WAKE_NANOS = MILLISECONDS.toNanos(50);
    private static final long RECENT_NANOS = MILLISECONDS.toNanos(500);
    private static final long POLL_NANOS = MILLISECONDS.toNanos(250);

    private enum Health {
        RESPONSIVE,
        /** A request has timed out. The peer gets only probes, and the next in rank stands in for it. */
        SILENT,
        /** It answers again, or this member was silent for it. This lasts until its next sync. */
        UNRELIABLE
    }

    /** A request to this peer, until its reply. */
    static final class Exchange {
        final BucketPeer peer;
        final BucketMessage message;
        final List<Command> commands;
        private final long epoch;
        private final long latestTimeoutAt;
        long timeoutAt;

        /** Whether it has failed, and is sent again at the next tick. */
        boolean isLost;

        /** Set by the shell. */
        Runnable cancellation = () -> {};

        private Exchange(BucketPeer peer, BucketMessage message, List<Command> commands, long timeoutAt) {
            this.peer = peer;
            this.message = message;
            this.commands = commands;
            this.timeoutAt = timeoutAt;
            this.latestTimeoutAt = timeoutAt + WAKE_NANOS;
            this.epoch = peer.epoch;
        }

        Kind kind() {
            return message.kind();
        }
    }

    final Member member;
    final CopyQueue copies;

    /** The unsent commands that it is to decide, and those that need its copy before this member decides them. */
    final List<Command> runs = new ArrayList<>();

    final List<Command> fetches = new ArrayList<>();

    private final BucketTimer timer;
    private final Set<Exchange> open = new LinkedHashSet<>();
    private Health health = Health.RESPONSIVE;
    private boolean isLeaving;

    /** It is in sync when it has confirmed the current epoch: that it owes this member nothing, or knows of its leave. */
    private long epoch = 1;

    private long confirmedEpoch;
    private long contactAt;
    private long pollAt;

    BucketPeer(Member member, BucketTimer timer) {
        this.member = member;
        this.timer = timer;
        this.copies = new CopyQueue(timer.clock());
        this.contactAt = timer.clock() - RECENT_NANOS;
        this.pollAt = timer.clock();
    }

    boolean isSilent() {
        return health == Health.SILENT;
    }

    boolean isLeaving() {
        return isLeaving;
    }

    boolean isSynced() {
        return confirmedEpoch == epoch;
    }

    /** A leaver still has the buckets whose other holder is silent. */
    boolean isWorthFetching(boolean hasOwnCopy) {
        return !isSilent() && (hasOwnCopy ? !isSynced() && health == Health.RESPONSIVE : !isSynced() || isLeaving);
    }

    /** @param isNeeded whether its copies are awaited even if it was unreliable, as after this member's own pause */
    void requireSync(boolean isNeeded) {
        epoch++;
        pollAt = timer.clock();
        health = isNeeded && !isSilent() ? Health.RESPONSIVE : health;
    }

    void onSynced(Exchange exchange) {
        if (exchange.epoch == epoch && !isSynced()) {
            confirmedEpoch = epoch;
            health = Health.RESPONSIVE;
        }
    }

    /** Returns whether it has just begun to owe buckets that are worth waiting for. */
    boolean onMessage(BucketMessage message, boolean excludesThisMember) {
        contactAt = timer.clock();
        health = excludesThisMember && isSynced() && !isSilent() ? Health.UNRELIABLE : health;
        return !message.isComplete() && isSynced() && health == Health.RESPONSIVE;
    }

    /** Returns whether it was silent. */
    boolean onAnswer() {
        boolean wasSilent = isSilent();
        contactAt = timer.clock();
        health = wasSilent ? Health.UNRELIABLE : health;
        return wasSilent;
    }

    /** A peer that wakes syncs before it answers. A timeout just then would make both members decide. */
    boolean onSyncRequest() {
        open.forEach(exchange -> exchange.timeoutAt = exchange.latestTimeoutAt);
        return onAnswer();
    }

    void onSilence() {
        pollAt = isSilent() ? pollAt : timer.clock(); // a paused member answers the first probe when it wakes
        health = Health.SILENT;
    }

    void onLeave() {
        isLeaving = true;
        requireSync(true);
    }

    /** Returns whether a request that no command needs may be sent now, and if so, delays the next. */
    boolean tryPoll() {
        boolean isDue = timer.isDue(pollAt);
        pollAt = isDue ? timer.clock() + POLL_NANOS : pollAt;
        return isDue;
    }

    long timeoutFor(Command command) {
        boolean isSuspected = command.call.excluded.contains(member.id()) && timer.isDue(contactAt + RECENT_NANOS);
        return isSuspected ? CONFIRM_SILENCE_NANOS : TIMEOUT_NANOS;
    }

    Exchange open(BucketMessage message, List<Command> commands, long timeoutNanos) {
        Exchange exchange = new Exchange(this, message, commands, timer.clock() + timeoutNanos);
        open.add(exchange);
        return exchange;
    }

    /** Returns false if the request was abandoned before. */
    boolean close(Exchange exchange) {
        return open.remove(exchange);
    }

    List<Exchange> openRequests(Predicate<Exchange> filter) {
        return open.stream().filter(filter).toList();
    }

    int countOpen(Kind kind) {
        int count = 0;
        for (Exchange exchange : open) {
            count += exchange.kind() == kind ? 1 : 0;
        }
        return count;
    }
}
