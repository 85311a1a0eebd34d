package dev.grapevine.runtime.topic;

import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The backlog of one topic and priority, and the demand that its subscribers signal to publishers. Its lock guards its
 * logs and cursors. Subscribers open and close cursors on any thread; everything else runs on the event loop.
 */
final class StreamBacklog {

    /** Default subscribers pause a stream for at most this long in total. */
    private static final long MAX_PAUSE_NANOS = 5_000_000_000L;

    /** Pause time is regained this many times more slowly than it is spent. */
    private static final int PAUSE_RECOVERY = 4;

    /** A replay counts as catching up for this long after it last asked for capacity. */
    private static final long REPLAY_NANOS = 250_000_000L;

    private final String name;
    private final Backlog backlog;

    /**
     * The logs that have cursors: the two shared ones, and one for each subscriber that started with retained messages.
     */
    private final Set<BacklogLog> logs = new LinkedHashSet<>(2);

    private @Nullable BacklogLog allMessages;
    private @Nullable BacklogLog remoteMessages;
    private Backlog.@Nullable Charge latest;
    private Demand demand = Demand.UNLIMITED;
    private @Nullable Long subscribedAt;
    private Demand reportedDemand = Demand.UNLIMITED;
    private boolean reportedSubscribers;
    private long untilUpdate;
    private long updatedAt;
    private long pausedNanos;
    private boolean pausedByDefault;
    private long replayingUntil;
    private long protectedBytes;
    private boolean bypassed;

    StreamBacklog(String name, Backlog backlog) {
        this.name = name;
        this.backlog = backlog;
        this.updatedAt = backlog.now();
        this.replayingUntil = updatedAt;
    }

    synchronized DeliveryQueue open(DeliverySubscription<?> subscriber, SubscriberOptions options) {
        BacklogLog log = logFor(options);
        if (log.cursors().isEmpty()) {
            logs.add(log);
        }
        DeliveryQueue cursor = log.open(subscriber, new SubscriberPacer(options.stallTimeout(), backlog.now()));
        if (options.stallTimeout() != null) {
            backlog.scheduleUpdate(this);
        }
        return cursor;
    }

    private BacklogLog logFor(SubscriberOptions options) {
        if (options.start() == Start.RETAINED) {
            return new BacklogLog(this, backlog);
        }
        if (options.ownMessages()) {
            allMessages = allMessages != null ? allMessages : new BacklogLog(this, backlog);
            return allMessages;
        }
        remoteMessages = remoteMessages != null ? remoteMessages : new BacklogLog(this, backlog);
        return remoteMessages;
    }

    /** Handles the closing of one of the log's cursors. */
    synchronized void closed(BacklogLog log) {
        if (log.cursors().isEmpty()) {
            logs.remove(log);
        }
        if (!demand.isUnlimited()) {
            backlog.scheduleUpdate(this);
        }
    }

    /** Stores a batch once for all live subscribers. */
    void append(MessageBatch batch) {
        BacklogLog all;
        BacklogLog remote;
        synchronized (this) {
            all = allMessages;
            remote = remoteMessages;
        }
        if (all != null) {
            append(all, batch);
        }
        if (remote != null && !backlog.isOwn(batch)) {
            append(remote, batch);
        }
    }

    void append(BacklogLog log, MessageBatch batch) {
        Backlog.Charge charge = latest != null && latest.isFor(batch) ? latest : backlog.charge(batch);
        latest = charge;
        backlog.ensureCapacity(this, charge.bytes());
        synchronized (this) {
            log.append(batch, charge, backlog.now());
        }
        untilUpdate -= charge.bytes();
        if (untilUpdate <= 0) {
            backlog.update(this);
        }
    }

    /**
     * Records that a subscriber with backpressure is still fetching retained messages, which publishers must not push
     * out of their window.
     */
    void replaying() {
        replayingUntil = backlog.now() + REPLAY_NANOS;
        backlog.update(this);
    }

    /**
     * Records that a publisher ignores the demand. This backlog then competes for the budget like any other until it
     * has drained.
     */
    void bypassed() {
        bypassed = true;
    }

    boolean isProtected() {
        return !bypassed;
    }

    /** Returns the bytes pending for subscribers with working backpressure, as of the last update. */
    long protectedBytes() {
        return bypassed ? 0 : protectedBytes;
    }

    /** Records whether the topic has subscribers of any kind. */
    synchronized void subscribed(boolean hasAny) {
        if (hasAny == (subscribedAt == null)) {
            subscribedAt = hasAny ? Long.valueOf(backlog.now()) : null;
            backlog.scheduleUpdate(this);
        }
    }

    /** Returns the input that brings the core up to date, or null if it is. */
    synchronized Input.@Nullable DemandChanged takeChange() {
        if (demand.equals(reportedDemand) && reportedSubscribers == (subscribedAt != null)) {
            return null;
        }
        reportedDemand = demand;
        reportedSubscribers = subscribedAt != null;
        return new Input.DemandChanged(name, demand, subscribedAt);
    }

    synchronized List<BacklogLog> logs() {
        return List.copyOf(logs);
    }

    /** Resets the state of an empty, unpaused backlog, and returns whether the stream needs no more ticks. */
    synchronized boolean settle() {
        if (demand.isPaused() || logs.stream().anyMatch(log -> log.bytes() > 0)) {
            return false;
        }
        latest = null;
        bypassed = false;
        return true;
    }

    /**
     * Recomputes the demand from the progress of all subscribers.
     *
     * @param share the part of the budget that this stream may fill before publishers are slowed
     * @return whether the stream uses its share
     */
    synchronized boolean update(long share, long now) {
        long elapsed = now - updatedAt;
        updatedAt = now;
        pausedNanos = Math.max(0, pausedNanos + (pausedByDefault ? elapsed : -elapsed / PAUSE_RECOVERY));
        pausedByDefault = false;
        protectedBytes = 0;
        untilUpdate = backlog.minShare();
        long window = Demand.MAX_WINDOW;
        long lease = 0;
        long largest = 0;
        for (BacklogLog log : logs) {
            for (BacklogLog.Cursor cursor : log.cursors()) {
                SubscriberPacer pacer = decide(cursor, share, now);
                largest = Math.max(largest, pacer.pacedBytes());
                if (pacer.state() == SubscriberPacer.State.PAUSED) {
                    window = 0;
                    pausedByDefault |= !pacer.hasBackpressure();
                }
                if (pacer.isStrict()) {
                    window = Math.min(window, pacer.window());
                    lease = Math.max(lease, Math.max(Demand.MIN_LEASE_MILLIS, pacer.stallMillis()));
                    protectedBytes = Math.max(protectedBytes, pacer.pacedBytes());
                }
            }
        }
        if (lease > 0) {
            demand = new Demand(window, Math.min(lease, Demand.MAX_LEASE_MILLIS), true);
        } else {
            demand = window == 0 ? Demand.PAUSE : Demand.UNLIMITED;
        }
        return protectedBytes > 0 || largest >= backlog.minShare();
    }

    /** Decides for one subscriber, and arranges the next update for when that decision can change. */
    private SubscriberPacer decide(BacklogLog.Cursor cursor, long share, long now) {
        SubscriberPacer pacer = cursor.sample(now);
        boolean wasStrict = pacer.isStrict();
        pacer.decide(share, pausedNanos < MAX_PAUSE_NANOS, replayingUntil - now > 0, now);
        if (pacer.state() == SubscriberPacer.State.PAUSED && pacer.untilResume() > 0) {
            cursor.updateAfter(pacer.untilResume());
        } else if (pacer.isStrict()) {
            untilUpdate = Math.min(untilUpdate, pacer.untilPause());
        } else if (pacer.hasBackpressure()) {
            cursor.updateAfter(1);
            if (wasStrict) {
                backlog.warnings().stalled(StreamName.topic(name));
            }
        }
        return pacer;
    }
}
