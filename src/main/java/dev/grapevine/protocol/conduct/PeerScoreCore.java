package dev.grapevine.protocol.conduct;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.internal.TokenBucket;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.History;
import dev.grapevine.protocol.frame.DisseminationFrame.Interest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.Resumed;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamClock;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Time;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bans linked peers that persistently violate the protocol. The other cores reject bad input cheaply, one frame at a
 * time; this core totals the rejections per sender. A correct peer causes occasional rejections, because frames cross
 * or it was misinformed, so the limits are far above that level:
 *
 * <ul>
 *   <li>Impossible messages and digests, which a correct peer never sends: a burst of {@value #OFFENCE_BURST}, then
 *       {@value #OFFENCES_PER_SECOND} per second.
 *   <li>Input that a correct peer may send because it was misinformed or its state is stale (forwarded membership
 *       rumors, requests for advertised data, and forwarding while it is in partial-view mode): a burst of
 *       {@value #SECOND_HAND_BURST}, then {@value #SECOND_HAND_PER_SECOND} per second.
 *   <li>Duplicate messages: a burst of {@value #DUPLICATE_BURST}, refilled by each message that is delivered from any
 *       peer or requested from this one. Critical messages arrive over every link, and retransmissions may overlap.
 *   <li>Topic digests, requests and responses: a burst of {@value #CONTROL_BURST}, then {@value #CONTROL_PER_SECOND}
 *       per second. A digest costs an extra token per {@value #STREAMS_PER_TOKEN} streams, and a request that is
 *       answered with a chunk of a large message is free.
 *   <li>Unanswered retransmission requests: see {@link PullResponseTracker}.
 * </ul>
 *
 * <p>A peer that exceeds a limit is banned for {@value #BAN_SECONDS} s, and for longer each further time.
 *
 * <p>The core owns a score per linked peer, and the last bans of up to {@value #MAX_OFFENDERS} members.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A score ends with its link. A ban applies to the member's id, so it outlasts links and epochs.
 *   <li>Only {@link #ban} bans a peer; the other methods just record an offence.
 * </ul>
 */
public final class PeerScoreCore {

    /** The rejections that count against the sender of the current frame. */
    private static final Set<RejectReason> COUNTED = EnumSet.of(
            RejectReason.FORGED_ORIGIN,
            RejectReason.INVALID_RANGE,
            RejectReason.INVALID_RUMOR,
            RejectReason.INVALID_METADATA,
            RejectReason.UNREQUESTED_CHUNK,
            RejectReason.TOO_MANY_REQUESTS);

    static final int OFFENCE_BURST = 1_024;
    static final int OFFENCES_PER_SECOND = 32;
    static final int SECOND_HAND_BURST = 65_536;
    static final int SECOND_HAND_PER_SECOND = 4_096;
    static final int DUPLICATE_BURST = 262_144;
    static final int CONTROL_BURST = 65_536;
    static final int CONTROL_PER_SECOND = 4_096;
    static final int STREAMS_PER_TOKEN = 64;
    static final int BAN_SECONDS = 60;

    /** The maximum number of recorded bans. The oldest is evicted. */
    static final int MAX_OFFENDERS = 1_024;

    private static final int MAX_BAN_FACTOR = 16;

    private final Map<Origin, Score> linked = new HashMap<>();
    private final LinkedHashMap<MemberId, Ban> bans = new LinkedHashMap<>();
    private long delivered;

    private static final class Score {
        private final TokenBucket offences;
        private final TokenBucket secondHand;
        private final TokenBucket repeated;
        private final TokenBucket control;
        private final PullResponseTracker pulls = new PullResponseTracker();
        private long deliveredThen;
        private @Nullable String offence;

        private Score(long delivered, long now) {
            offences = new TokenBucket(OFFENCE_BURST, OFFENCES_PER_SECOND, now);
            secondHand = new TokenBucket(SECOND_HAND_BURST, SECOND_HAND_PER_SECOND, now);
            repeated = new TokenBucket(DUPLICATE_BURST, 0, now);
            control = new TokenBucket(CONTROL_BURST, CONTROL_PER_SECOND, now);
            deliveredThen = delivered;
        }
    }

    private record Ban(int count, long until) {}

    /** Creates a core with no scores and no bans. */
    public PeerScoreCore() {}

    /**
     * Starts scoring a new link.
     *
     * @param peer the peer of the link
     * @param now the current time
     */
    public void linkUp(Origin peer, Time now) {
        linked.putIfAbsent(peer, new Score(delivered, now.nanos()));
    }

    /**
     * Discards the score of a lost link. A ban remains in force.
     *
     * @param peer the peer of the link
     */
    public void linkDown(Origin peer) {
        linked.remove(peer);
    }

    /**
     * Records delivered messages from any publisher.
     *
     * @param count the number of messages
     */
    public void delivered(long count) {
        delivered += count;
    }

    /**
     * Records a retransmission request to a peer.
     *
     * @param peer the recipient of the request
     * @param pull the request
     * @param now the current time
     */
    public void asked(Origin peer, Pull pull, Time now) {
        Score score = linked.get(peer);
        if (score != null) {
            score.repeated.grant(Math.min(DUPLICATE_BURST, pull.to() - pull.from() + 1));
            score.pulls.asked(pull, now.nanos());
        }
    }

    /**
     * Records an inbound frame before the other cores process it.
     *
     * @param peer the sender
     * @param frame the frame
     * @param now the current time
     */
    public void received(Origin peer, Frame frame, Time now) {
        Score score = linked.get(peer);
        if (score == null) {
            return;
        }
        if (frame instanceof DisseminationFrame topics) {
            score.pulls.received(topics);
            // Flow control grows with the traffic, so no fixed rate fits it.
            boolean isContent = frame instanceof Publications
                    || frame instanceof Chunk
                    || frame instanceof Credit
                    || frame instanceof CreditRequest
                    || frame instanceof Interest
                    || frame instanceof StreamClock
                    || frame instanceof Resumed
                    || frame instanceof History;
            if (!isContent && !score.control.take(cost(topics), now.nanos())) {
                score.offence = "sent too many digests and requests";
            }
        }
        if (score.pulls.isUnresponsive(now.nanos())) {
            score.offence = "ignored too many retransmission requests";
        }
    }

    private static int cost(DisseminationFrame frame) {
        return frame instanceof StreamDigest digest ? 1 + digest.streams().size() / STREAMS_PER_TOKEN : 1;
    }

    /**
     * Refunds the request for a chunk of a large message that was sent to a peer.
     *
     * @param peer the recipient of the chunk
     */
    public void served(Origin peer) {
        Score score = linked.get(peer);
        if (score != null) {
            score.control.grant(1);
        }
    }

    /**
     * Records the rejection of input that a peer has just sent.
     *
     * @param peer the sender
     * @param frame the frame that contained it
     * @param reason the reason for the rejection
     * @param now the current time
     */
    public void rejected(Origin peer, Frame frame, RejectReason reason, Time now) {
        Score score = linked.get(peer);
        if (score == null || !COUNTED.contains(reason)) {
            return;
        }
        TokenBucket bucket = isOwnFault(frame, reason) ? score.offences : score.secondHand;
        if (!bucket.take(1, now.nanos())) {
            score.offence = "sent too many invalid frames, most recently " + reason;
        }
    }

    /** Returns whether a correct peer never sends this, whatever other members do. */
    private static boolean isOwnFault(Frame frame, RejectReason reason) {
        return reason == RejectReason.UNREQUESTED_CHUNK
                || (reason == RejectReason.INVALID_RANGE
                        && (frame instanceof Publications
                                || frame instanceof StreamDigest
                                || frame instanceof Chunk
                                || frame instanceof Unavailable));
    }

    /**
     * Records duplicate messages that a peer has just sent.
     *
     * @param peer the sender
     * @param count the number of duplicates
     * @param now the current time
     */
    public void repeated(Origin peer, long count, Time now) {
        Score score = linked.get(peer);
        if (score == null) {
            return;
        }
        score.repeated.grant(delivered - score.deliveredThen);
        score.deliveredThen = delivered;
        if (!score.repeated.take(count, now.nanos())) {
            score.offence = "sent too many duplicate messages";
        }
    }

    /**
     * Bans a peer if it has exceeded a limit since the last call. The caller must then close its link.
     *
     * @param peer the sender of the frame that was just processed
     * @param now the current time
     * @return the offence as a verb phrase, or null if the peer is not banned
     */
    public @Nullable String ban(Origin peer, Time now) {
        Score score = linked.get(peer);
        String offence = score == null ? null : score.offence;
        if (offence == null) {
            return null;
        }
        linked.remove(peer);
        Ban before = bans.remove(peer.id());
        int count = before == null ? 1 : Math.min(MAX_BAN_FACTOR, before.count + 1);
        bans.put(peer.id(), new Ban(count, now.nanos() + (long) count * BAN_SECONDS * 1_000_000_000L));
        BoundedMaps.evictEldest(bans.keySet(), MAX_OFFENDERS);
        return offence;
    }

    /**
     * Returns whether links to a member are refused.
     *
     * @param member the member's id
     * @param now the current time
     * @return true while it is banned
     */
    public boolean isBanned(MemberId member, Time now) {
        Ban ban = bans.get(member);
        return ban != null && ban.until - now.nanos() > 0;
    }
}
