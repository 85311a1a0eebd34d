package dev.grapevine.protocol;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Pushed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Capability;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.topics.DisseminationCore;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tells subscribers when a publisher may have said more than this member heard: because it died, because either was cut off, or because
 * it stopped while this member stood still.
 *
 * <p>The other way round it shows by a lost link: whoever takes this member for dead closes its link, and opens one again when this
 * member has refuted. Any other link that is lost and comes back costs no message.
 */
final class TailLossDetector {

    /** So long before a link is lost, or after it is back, this member refutes at the most if it was removed. */
    private static final long REFUTATION_WINDOW_NANOS = 10_000_000_000L;

    /** Within so long a time a member whose process has ended is known to be dead. */
    private static final long CRASH_DETECTION_NANOS = 2_000_000_000L;

    /** Within so long a time after a link has opened a publisher has told how far its streams are. */
    private static final long DIGEST_DELAY_NANOS = 1_000_000_000L;

    private static final class Loss {
        private final long since;
        private boolean isBack;
        private long backAt;

        Loss(long since) {
            this.since = since;
        }
    }

    private final DisseminationCore topics;
    private final JoinBatch joins;
    private final Effects out;
    private final PeerCapabilities capabilities;
    private final Map<Origin, Loss> lost = new TreeMap<>();

    /** Peers that have sent their final digest. */
    private final Set<Origin> finished = new TreeSet<>();

    /** Members that are suspected. Beyond a full mesh, where most have no link, it is the sign that one may be cut off. */
    private final Set<Origin> suspected = new TreeSet<>();

    private boolean hasRefuted;
    private long refutedAt;

    /**
     * Every link is open, or there never was one.
     *
     * @param topics know how far the streams are
     * @param joins know whom users see
     * @param out where effects go
     */
    TailLossDetector(DisseminationCore topics, JoinBatch joins, Effects out, PeerCapabilities capabilities) {
        this.topics = topics;
        this.joins = joins;
        this.out = out;
        this.capabilities = capabilities;
    }

    void linkDown(Origin peer, long now) {
        lost.putIfAbsent(peer, new Loss(now));
    }

    /** A peer has said something of topics. What it publishes when it has said all is to be followed by that word again. */
    void heard(Origin peer, DisseminationFrame frame) {
        if (frame.equals(StreamDigest.LAST)) {
            finished.add(peer);
        } else if (!finished.isEmpty()
                && frame instanceof Pushed pushed
                && pushed.origin().equals(peer)) {
            finished.remove(peer);
        }
    }

    /** This member leaves, or stops. Behind all that it has published it says how much that was, and that it was all. */
    void finish(Set<Origin> linked) {
        topics.leave(linked, out);
        linked.forEach(peer -> out.add(new Effect.Send(peer, Lane.DATA, StreamDigest.LAST)));
    }

    /** A member that is present stands differently. */
    void changed(Origin member, MemberStatus status) {
        if (status == MemberStatus.SUSPECT) {
            suspected.add(member);
        } else {
            suspected.remove(member);
        }
    }

    /** Forgets a member that is gone; whether it was to say that it had said all, and did not. */
    private boolean forget(Origin member) {
        boolean hasFinished = finished.remove(member);
        return capabilities.supports(member, Capability.FINAL_DIGEST) && !hasFinished;
    }

    /**
     * A member without a link was removed. Who left over its link in order has told this member everything before.
     *
     * @param member who
     * @param status how it ended
     * @param isPartial whether there are links to a few only, so that most are told of departures by others
     * @param now the time
     */
    void removed(Origin member, MemberStatus status, boolean isPartial, long now) {
        Loss loss = lost.get(member);
        boolean isJustLost =
                loss != null && now - loss.since < CRASH_DETECTION_NANOS; // as of a process that was killed
        boolean wasSuspected = suspected.remove(member); // it may have left where nobody heard its last words
        if (status == MemberStatus.DEAD || !isPartial || wasSuspected) {
            // A link may close long after a partition began, and a departure that was not heard on it shows that.
            boolean wasReachable = isJustLost && (status == MemberStatus.DEAD || finished.contains(member));
            report(member, !wasReachable && !isPartial);
        }
        joins.silent(member);
        forget(member);
    }

    /** The link of a member is closed that was removed while it was open; whether it was found dead, since it said nothing. */
    void closed(Origin member, boolean wasDead, boolean isPartial) {
        suspected.remove(member);
        boolean isCutShort = forget(member) && !isPartial; // else others have the rest
        if (wasDead || isCutShort) {
            report(member, !isPartial);
        }
        joins.silent(member);
    }

    private void report(Origin member, boolean wasAway) {
        if (joins.isShown(member)) {
            topics.unheard(member, wasAway, out);
        }
    }

    /** This member has refuted what was said of it. */
    void refuted(long now) {
        hasRefuted = true;
        refutedAt = now;
    }

    /** Looks whose links are back, and whether they had removed this member meanwhile. */
    void look(Set<Origin> present, Set<Origin> linked, long now) {
        Iterator<Map.Entry<Origin, Loss>> all = lost.entrySet().iterator();
        while (all.hasNext()) {
            Map.Entry<Origin, Loss> entry = all.next();
            Loss loss = entry.getValue();
            if (!present.contains(entry.getKey())) {
                all.remove(); // its end has been told
            } else if (!linked.contains(entry.getKey())) {
                loss.isBack = false;
            } else if (!loss.isBack) {
                loss.isBack = true;
                loss.backAt = now;
            } else if (hasRefuted
                    && refutedAt - loss.since >= -REFUTATION_WINDOW_NANOS
                    && now - loss.backAt >= DIGEST_DELAY_NANOS) {
                all.remove();
                topics.memberBack(entry.getKey(), out);
            } else if (now - loss.backAt > REFUTATION_WINDOW_NANOS) {
                all.remove();
            }
        }
    }
}
