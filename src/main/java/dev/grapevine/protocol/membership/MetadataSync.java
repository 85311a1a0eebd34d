package dev.grapevine.protocol.membership;

import dev.grapevine.internal.Backoffs;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.MetadataDigest;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Fetches member metadata. Gossip carries only a digest of it. A node that lacks the metadata requests it from the
 * member itself or from the peer that sent the rumor, and retries with backoff until a response matches the digest.
 * Bounded: one fetch per member, limits on in-flight requests in total and per peer, and a limit on responses per peer
 * and gossip interval.
 */
final class MetadataSync {

    /** The maximum number of in-flight requests. Other fetches wait until one is answered or times out. */
    static final int MAX_IN_FLIGHT = 64;

    /** The maximum number of in-flight requests per peer. Beyond it, another peer is asked. */
    static final int MAX_AT_PEER = 16;

    /**
     * The maximum number of responses per peer and gossip interval. Excess requests are rejected, and the peer retries.
     */
    static final int MAX_SERVED = 64;

    /** The number of attempts before the backoff doubles. */
    private static final int TURNS = 3;

    private static final class Fetch {
        final MetadataDigest digest;
        Origin source;
        int tries;
        long nextTry;
        long overdueAt;

        /** The peer that has the in-flight request. */
        @Nullable Origin asked;

        /** The peer that was asked last. */
        @Nullable Origin before;

        Fetch(MetadataDigest digest, Origin source, long now) {
            this.digest = digest;
            this.source = source;
            this.nextTry = now;
        }

        boolean isDue(long now) {
            return asked == null && now - nextTry >= 0;
        }
    }

    private final MembershipSettings settings;
    private final MemberTable table;
    private final GossipSender sender;
    private final ViewUpdater view;
    private final RandomGenerator random;
    private final TreeMap<Origin, Fetch> fetches = new TreeMap<>();

    /** Metadata from the handshakes of linked peers, kept until the first claim shows whether it is still current. */
    private final TreeMap<Origin, Map<String, String>> introduced = new TreeMap<>();

    private final TreeMap<Origin, Integer> inFlightByPeer = new TreeMap<>();
    private final TreeMap<Origin, Integer> servedTo = new TreeMap<>();
    private int inFlight;
    private long nextQuotaReset;

    MetadataSync(
            MembershipSettings settings,
            MemberTable table,
            GossipSender sender,
            ViewUpdater view,
            RandomGenerator random) {
        this.settings = settings;
        this.table = table;
        this.sender = sender;
        this.view = view;
        this.random = random;
    }

    /** Handles a claim about a member, and fetches its metadata if the stored copy does not match the digest. */
    void heard(Origin subject, Origin from, Step step) {
        take(subject, Map.of(), step);
        Map<String, String> said = introduced.remove(subject);
        if (said != null) {
            take(subject, said, step);
        }
        MemberRecord record = table.get(subject);
        if (record == null || !record.isPresent() || record.hasMetadata()) {
            forget(subject);
            return;
        }
        Fetch fetch = fetches.get(subject);
        if (fetch == null || !fetch.digest.equals(record.metadata)) {
            forget(subject);
            fetch = new Fetch(record.metadata, from, step.now());
            fetches.put(subject, fetch);
        } else {
            fetch.source = from;
        }
        if (fetch.isDue(step.now())) {
            ask(subject, fetch, step);
        }
    }

    /** Records the metadata from the handshake of a new link. */
    void linkUp(Origin peer, Map<String, String> metadata, Step step) {
        introduced.put(peer, metadata);
        take(peer, metadata, step);
    }

    /** Applies the metadata if it matches the pending digest, and ignores it otherwise. */
    private void take(Origin subject, Map<String, String> metadata, Step step) {
        MemberRecord record = table.get(subject);
        if (record != null && record.isPresent() && !record.hasMetadata() && record.metadata.matches(metadata)) {
            forget(subject);
            view.relabel(record, metadata, step);
        }
    }

    void onRequest(Origin from, MembershipFrame.MetadataRequest request, Step step) {
        MemberRecord record = table.get(request.subject());
        if (record == null || request.version() < 0) {
            step.reject(
                    RejectReason.INVALID_RUMOR,
                    from,
                    "metadata request for an unknown member or a negative version: " + request);
        } else if (servedTo.merge(from, 1, Integer::sum) > MAX_SERVED) {
            step.reject(
                    RejectReason.TOO_MANY_REQUESTS,
                    from,
                    "more than " + MAX_SERVED + " metadata requests in one gossip interval");
        } else if (canServe(record, request) && record.claims().get(0) instanceof MemberRumor.Alive claim) {
            Map<String, String> labels = record.member == null ? Map.of() : record.member.metadata();
            sender.send(from, Lane.BULK, new MembershipFrame.Metadata(claim, labels), step);
        }
    }

    private static boolean canServe(MemberRecord record, MembershipFrame.MetadataRequest request) {
        return record.isPresent() && record.hasMetadata() && record.metadata.version() >= request.version();
    }

    /** Handles a response, whose claim has already been applied. */
    void onAnswer(Origin from, MembershipFrame.Metadata answer, Step step) {
        if (!answer.claim().metadata().matches(answer.metadata())) {
            step.reject(RejectReason.INVALID_METADATA, from, "metadata does not match the digest in " + answer.claim());
            return;
        }
        Fetch fetch = fetches.get(answer.claim().subject());
        if (fetch != null && from.equals(fetch.asked)) {
            release(fetch);
        }
        take(answer.claim().subject(), answer.metadata(), step);
        askDue(step);
    }

    void linkDown(Origin peer) {
        servedTo.remove(peer);
        introduced.remove(peer);
        for (Fetch fetch : fetches.values()) {
            if (peer.equals(fetch.asked)) {
                release(fetch);
            }
        }
    }

    /** Returns whether no fetch is pending and no response was sent since the last quota reset. */
    boolean isIdle() {
        return fetches.isEmpty() && servedTo.isEmpty();
    }

    void tick(Step step) {
        if (step.now() - nextQuotaReset >= 0) {
            servedTo.clear();
            nextQuotaReset = step.now() + settings.gossipInterval().toNanos();
        }
        releaseOverdue(step.now());
        askDue(step);
        view.announceWaiting(step);
    }

    /** Sends the due requests in order, up to the in-flight limit. */
    private void askDue(Step step) {
        for (Map.Entry<Origin, Fetch> entry : fetches.entrySet()) {
            Fetch fetch = entry.getValue();
            if (fetch.isDue(step.now()) && !ask(entry.getKey(), fetch, step)) {
                return;
            }
        }
    }

    /** Frees the capacity held by timed-out requests and by fetches for members that are gone. */
    private void releaseOverdue(long now) {
        for (Iterator<Map.Entry<Origin, Fetch>> all = fetches.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Origin, Fetch> entry = all.next();
            Fetch fetch = entry.getValue();
            if (!table.isPresent(entry.getKey())) {
                release(fetch);
                all.remove();
            } else if (fetch.asked != null && now - fetch.overdueAt >= 0) {
                release(fetch);
            }
        }
    }

    /** Sends a request if a peer is available. Returns false if the in-flight limit is reached. */
    private boolean ask(Origin subject, Fetch fetch, Step step) {
        if (inFlight >= MAX_IN_FLIGHT) {
            return false;
        }
        Origin peer = selectPeer(subject, fetch);
        if (peer == null) {
            return true;
        }
        fetch.asked = peer;
        fetch.before = peer;
        inFlight++;
        inFlightByPeer.merge(peer, 1, Integer::sum);
        fetch.overdueAt = step.now() + settings.probeTimeout().toNanos();
        fetch.nextTry = step.now() + backoff(fetch.tries++ / TURNS);
        MembershipFrame request = new MembershipFrame.MetadataRequest(subject, fetch.digest.version());
        sender.send(peer, request, step);
        return true;
    }

    /**
     * Rotates between the member itself, the latest source of the rumor and a random peer. Skips peers that are not
     * linked or are at their limit, and avoids the peer that was asked last if there is another.
     */
    private @Nullable Origin selectPeer(Origin subject, Fetch fetch) {
        List<Origin> turns = new ArrayList<>(List.of(subject, fetch.source));
        turns.addAll(sender.peers().draw(1, null));
        Collections.rotate(turns, -fetch.tries % turns.size());
        Origin before = fetch.before;
        if (before != null && turns.removeIf(before::equals)) {
            turns.add(before);
        }
        return turns.stream()
                .filter(sender::isLinked)
                .filter(peer -> inFlightByPeer.getOrDefault(peer, 0) < MAX_AT_PEER)
                .findFirst()
                .orElse(null);
    }

    /** Returns a delay that doubles per round up to the sync interval, with up to 50% jitter. */
    private long backoff(int rounds) {
        long longest = settings.syncInterval().toNanos();
        long wait = Backoffs.exponential(settings.probeTimeout().toNanos(), rounds, longest);
        return Backoffs.jittered(wait, random);
    }

    private void forget(Origin subject) {
        Fetch fetch = fetches.remove(subject);
        if (fetch != null) {
            release(fetch);
        }
    }

    private void release(Fetch fetch) {
        if (fetch.asked != null) {
            inFlight--;
            inFlightByPeer.computeIfPresent(fetch.asked, (peer, count) -> count > 1 ? count - 1 : null);
            fetch.asked = null;
        }
    }
}
