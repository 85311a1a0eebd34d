package dev.grapevine.protocol.membership;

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
 * Labels follow their digests: gossip says which labels a member has, and whoever lacks them asks the member itself or
 * whoever told, again and again with growing waits, until what comes has the hash that was told. Bounded: one wish a
 * member, so many requests under way in all and at one peer, so many answers a peer and gossip interval.
 */
final class MetadataSync {

    /** Most requests under way; other wishes wait until one is answered or overdue. */
    static final int MAX_IN_FLIGHT = 64;

    /** Most requests under way at one peer. */
    static final int MAX_AT_PEER = 16;

    /** Most answers to one peer in a gossip interval; what it asks for beyond them is counted, and it asks again. */
    static final int MAX_SERVED = 64;

    /** As many are asked in turn before the wait grows. */
    private static final int TURNS = 3;

    private static final class Fetch {
        final MetadataDigest digest;
        Origin source;
        int tries;
        long nextTry;
        long overdueAt;

        /** Who is being asked. */
        @Nullable Origin asked;

        /** Who was asked last. */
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

    /** What linked peers said in their handshakes, until the first claim about them shows whether it still holds. */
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

    /** A claim about a member was heard from a peer: its labels are asked for if they are not the ones held. */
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

    /** A link is open whose peer said in the handshake which labels it has. */
    void linkUp(Origin peer, Map<String, String> metadata, Step step) {
        introduced.put(peer, metadata);
        take(peer, metadata, step);
    }

    /** Labels that may be those waited for; others are dropped. */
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
            step.reject(RejectReason.INVALID_RUMOR, from, "asks for the labels of a stranger: " + request);
        } else if (servedTo.merge(from, 1, Integer::sum) > MAX_SERVED) {
            step.reject(RejectReason.TOO_MANY_REQUESTS, from, "asks for more labels than it is given at a time");
        } else if (record.isPresent()
                && record.hasMetadata()
                && record.metadata.version() >= request.version()
                && record.claims().get(0) instanceof MemberRumor.Alive claim) {
            Map<String, String> labels = record.member == null ? Map.of() : record.member.metadata();
            sender.send(from, Lane.BULK, new MembershipFrame.Metadata(claim, labels), step);
        }
    }

    /** The claim in the answer has been heard already. */
    void onAnswer(Origin from, MembershipFrame.Metadata answer, Step step) {
        if (!answer.claim().metadata().matches(answer.metadata())) {
            step.reject(RejectReason.INVALID_METADATA, from, "labels that are not those of " + answer.claim());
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

    /** Whether no labels are waited for, and none were given since peers were last served anew. */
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

    /** In turn as long as requests may be under way. */
    private void askDue(Step step) {
        for (Map.Entry<Origin, Fetch> entry : fetches.entrySet()) {
            Fetch fetch = entry.getValue();
            if (fetch.isDue(step.now()) && !ask(entry.getKey(), fetch, step)) {
                return;
            }
        }
    }

    /** Wishes for members that are gone, and requests whose answer is overdue, do not keep others waiting. */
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

    /** False if as many requests as may be are under way. */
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
     * In turns: the member itself, whoever told last, anybody. Who has no room or is not linked gives way to the next, and
     * so does whoever was asked last, as long as there is another.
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

    /** Doubled each time that all had their turn, up to the interval of table syncs, and jittered by half. */
    private long backoff(int rounds) {
        long longest = settings.syncInterval().toNanos();
        long wait = Math.min(longest, settings.probeTimeout().toNanos() << Math.min(rounds, 20));
        return wait / 2 + random.nextLong(wait / 2 + 1);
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
