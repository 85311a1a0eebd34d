package dev.grapevine.protocol.conduct;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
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
 * Which linked peers break the rules so often that their links are closed: what the other cores reject, one by one and at
 * little cost, is here added up by the peer that sent it. An honest peer breaks a rule now and then (news cross on their way,
 * what it was told was a lie); the allowances are far beyond that.
 *
 * <ul>
 *   <li>What no honest peer sends, messages and digests that cannot be: {@value #OFFENCE_BURST} at once,
 *       {@value #OFFENCES_PER_SECOND} a second.
 *   <li>What an honest peer may send because others lied to it, or because it does not know yet what is known here (it passes
 *       on what it heard of members, asks for what it was told of, and forwards while it finds the cluster too large for a
 *       mesh): {@value #SECOND_HAND_BURST} at once, {@value #SECOND_HAND_PER_SECOND} a second.
 *   <li>Messages that were there already: as many as were delivered from anybody since, or asked for from this peer (a
 *       critical message comes over every link, a repair may overlap); {@value #DUPLICATE_BURST} beyond.
 *   <li>Digests, requests and answers of topics: {@value #CONTROL_BURST} at once, {@value #CONTROL_PER_SECOND} a second; a digest
 *       counts once for every {@value #STREAMS_PER_TOKEN} streams, and a request that was answered with a part of a large message
 *       does not.
 *   <li>Requests for messages that were not answered, see {@link PullResponseTracker}.
 * </ul>
 *
 * <p>Whoever is beyond is given no link for {@value #BAN_SECONDS} s, longer each time. A pure, single-threaded state machine.
 */
public final class PeerScoreCore {

    /** What counts against a peer, if it is about what the peer itself has just sent. */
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

    /** Most members of which offences are remembered; the one that was banned longest ago is forgotten. */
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

    /** Nobody has done anything. */
    public PeerScoreCore() {}

    /**
     * A link is open.
     *
     * @param peer whose
     * @param now the time
     */
    public void linkUp(Origin peer, Time now) {
        linked.putIfAbsent(peer, new Score(delivered, now.nanos()));
    }

    /**
     * A link is gone. What its peer did on it is forgotten, unless it was banned for it.
     *
     * @param peer whose
     */
    public void linkDown(Origin peer) {
        linked.remove(peer);
    }

    /**
     * Messages were delivered, whoever published them.
     *
     * @param count how many
     */
    public void delivered(long count) {
        delivered += count;
    }

    /**
     * A peer is asked for messages.
     *
     * @param peer who
     * @param pull for which
     * @param now the time
     */
    public void asked(Origin peer, Pull pull, Time now) {
        Score score = linked.get(peer);
        if (score != null) {
            score.repeated.grant(Math.min(DUPLICATE_BURST, pull.to() - pull.from() + 1));
            score.pulls.asked(pull, now.nanos());
        }
    }

    /**
     * A frame came, before anybody looked at it.
     *
     * @param peer whose
     * @param frame the frame
     * @param now the time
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
                    || frame instanceof CreditRequest;
            if (!isContent && !score.control.take(cost(topics), now.nanos())) {
                score.offence = "digests and requests without end";
            }
        }
        if (score.pulls.isUnresponsive(now.nanos())) {
            score.offence = "answers no request for messages";
        }
    }

    private static int cost(DisseminationFrame frame) {
        return frame instanceof StreamDigest digest ? 1 + digest.streams().size() / STREAMS_PER_TOKEN : 1;
    }

    /**
     * A peer was sent a part of a large message, which it had asked for.
     *
     * @param peer who
     */
    public void served(Origin peer) {
        Score score = linked.get(peer);
        if (score != null) {
            score.control.grant(1);
        }
    }

    /**
     * Something that a peer has just sent was rejected.
     *
     * @param peer who
     * @param frame what
     * @param reason why
     * @param now the time
     */
    public void rejected(Origin peer, Frame frame, RejectReason reason, Time now) {
        Score score = linked.get(peer);
        if (score == null || !COUNTED.contains(reason)) {
            return;
        }
        TokenBucket bucket = isOwnFault(frame, reason) ? score.offences : score.secondHand;
        if (!bucket.take(1, now.nanos())) {
            score.offence = "breaks the rules over and over, now " + reason;
        }
    }

    /** Whether nothing that others do can make an honest peer send this. */
    private static boolean isOwnFault(Frame frame, RejectReason reason) {
        return reason == RejectReason.UNREQUESTED_CHUNK
                || (reason == RejectReason.INVALID_RANGE
                        && (frame instanceof Publications
                                || frame instanceof StreamDigest
                                || frame instanceof Chunk
                                || frame instanceof Unavailable));
    }

    /**
     * Messages that a peer has just sent were there already.
     *
     * @param peer who
     * @param count how many
     * @param now the time
     */
    public void repeated(Origin peer, long count, Time now) {
        Score score = linked.get(peer);
        if (score == null) {
            return;
        }
        score.repeated.grant(delivered - score.deliveredThen);
        score.deliveredThen = delivered;
        if (!score.repeated.take(count, now.nanos())) {
            score.offence = "repeats messages without end";
        }
    }

    /**
     * Bans a peer that has gone too far since the last look. Its link is to be closed.
     *
     * @param peer who has just sent something
     * @param now the time
     * @return what it has done, or null if nothing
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
        if (bans.size() > MAX_OFFENDERS) {
            bans.remove(bans.keySet().iterator().next());
        }
        return offence;
    }

    /**
     * Whether a member is given no link.
     *
     * @param member who
     * @param now the time
     * @return whether it is banned now
     */
    public boolean isBanned(MemberId member, Time now) {
        Ban ban = bans.get(member);
        return ban != null && ban.until - now.nanos() > 0;
    }
}
