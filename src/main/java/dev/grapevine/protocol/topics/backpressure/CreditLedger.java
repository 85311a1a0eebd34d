package dev.grapevine.protocol.topics.backpressure;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.PatternIndex;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.Limits;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The publishing side of flow control: the credit that peers have granted for this member's streams. A stream without a
 * grant is unlimited. An exhausted grant is probed, which repairs lost credit, and expires if the peer neither pauses
 * nor advances.
 */
public final class CreditLedger {

    static final long PROBE_NANOS = 250_000_000L;

    /**
     * Two priorities for each topic with backpressure, and some streams that default subscribers pause. Further grants
     * are rejected as {@code TOO_MANY_STREAMS}.
     */
    static final int MAX_GRANTS_PER_PEER = 2 * Demand.MAX_TOPICS + 1_024;

    /** More batches than fit into a window; only flows that are exempt from a grant get this far ahead. */
    private static final long MAX_BATCHES = Demand.MAX_WINDOW / Demand.BATCH_OVERHEAD;

    private final int maxStreams;
    private final ToLongFunction<String> lastPublished;

    /** See {@link RemoteSubscribers#reach}. */
    private final BiPredicate<Origin, Effects> reach;

    private final Map<String, Account> accounts = new HashMap<>();
    private final PatternIndex patterns = new PatternIndex();
    private final Map<Origin, Set<Grant>> byPeer = new LinkedHashMap<>();
    private final Set<Grant> exhausted = new LinkedHashSet<>();

    public CreditLedger(int maxStreams, ToLongFunction<String> lastPublished, BiPredicate<Origin, Effects> reach) {
        this.maxStreams = maxStreams;
        this.lastPublished = lastPublished;
        this.reach = reach;
    }

    /** Returns the smallest remaining credit among the grants that apply to a flow. */
    public long credit(PublishFlow flow) {
        long credit = credit(flow.stream(), flow);
        for (String pattern : patterns.matching(flow.stream())) {
            credit = Math.min(credit, credit(pattern, flow));
        }
        return credit;
    }

    /** Returns a pattern for which a peer's grant to a flow is used up, or null. */
    public @Nullable String exhaustedPattern(PublishFlow flow) {
        return patterns.matching(flow.stream()).stream()
                .filter(pattern -> credit(pattern, flow) <= 0)
                .findFirst()
                .orElse(null);
    }

    private long credit(String name, PublishFlow flow) {
        long credit = Long.MAX_VALUE;
        Account account = accounts.get(name);
        if (account != null) {
            for (Grant grant : account.grants.values()) {
                if (grant.demand.strict() || flow.bulk()) {
                    credit = Math.min(credit, grant.remaining());
                }
            }
        }
        return credit;
    }

    /** Returns whether a subscriber with backpressure may lack a message. One of a pattern acknowledges none. */
    public boolean isOwed(String stream, long sequence) {
        if (accounts.isEmpty()) {
            return false;
        }
        for (String pattern : patterns.matching(stream)) {
            if (isUnacknowledged(pattern, Long.MAX_VALUE)) {
                return true;
            }
        }
        return isUnacknowledged(stream, sequence);
    }

    private boolean isUnacknowledged(String name, long sequence) {
        Account account = accounts.get(name);
        if (account != null) {
            for (Grant grant : account.grants.values()) {
                if (grant.demand.strict() && grant.received < sequence) {
                    return true;
                }
            }
        }
        return false;
    }

    public void published(String stream, List<Bytes> payloads, long now) {
        spend(stream, payloads, now);
        for (String pattern : patterns.matching(stream)) {
            spend(pattern, payloads, now);
        }
    }

    private void spend(String stream, List<Bytes> payloads, long now) {
        Account account = accounts.get(stream);
        if (account != null) {
            account.spent += Demand.cost(payloads);
            account.spentBySequence.put(lastPublished.applyAsLong(stream), account.spent);
            if (account.spentBySequence.size() > MAX_BATCHES) {
                account.spentBySequence.pollFirstEntry();
            }
            account.grants.values().forEach(grant -> watchIfExhausted(grant, now));
        }
    }

    public void granted(Origin peer, Credit credit, long now, Effects out) {
        String stream = credit.topic();
        if (!Limits.isNameOrPattern(stream)
                || !credit.demand().isValid()
                || credit.received() < 0
                || (!StreamName.isPattern(stream) && credit.received() > lastPublished.applyAsLong(stream))) {
            out.add(new Effect.Rejected(
                    RejectReason.INVALID_RANGE,
                    peer,
                    "Invalid credit: a field is out of bounds, or it acknowledges unpublished messages"));
            return;
        }
        Account account = accounts.get(stream);
        Grant grant = account == null ? null : account.grants.get(peer);
        if (credit.demand().isUnlimited()) {
            if (grant != null) {
                revoke(grant, out);
            }
        } else if (grant != null) {
            update(grant, credit, now, out);
        } else if (grantsOf(peer).size() >= MAX_GRANTS_PER_PEER || (account == null && accounts.size() >= maxStreams)) {
            out.add(new Effect.Rejected(
                    RejectReason.TOO_MANY_STREAMS, peer, "Cannot accept credit: too many topics have grants"));
        } else {
            update(open(peer, stream), credit, now, out);
        }
    }

    public boolean hasGrant(Origin peer, String stream) {
        Account account = accounts.get(stream);
        return account != null && account.grants.containsKey(peer);
    }

    private Set<Grant> grantsOf(Origin peer) {
        return byPeer.computeIfAbsent(peer, key -> new LinkedHashSet<>());
    }

    private Grant open(Origin peer, String stream) {
        Grant grant = new Grant(peer, accounts.computeIfAbsent(stream, Account::new));
        grant.account.grants.put(peer, grant);
        grantsOf(peer).add(grant);
        patterns.add(stream);
        return grant;
    }

    private void update(Grant grant, Credit credit, long now, Effects out) {
        boolean relaxed = grant.demand.strict() && !credit.demand().strict();
        grant.demand = credit.demand();
        if (grant.isProgress(credit.received()) || grant.demand.isPaused()) {
            grant.renewedAt = now;
        }
        grant.acknowledge(credit.received());
        watchIfExhausted(grant, now);
        if ((grant.remaining() > 0 && exhausted.remove(grant)) || relaxed) {
            out.add(new Effect.CreditAvailable(grant.account.stream));
        }
    }

    private void watchIfExhausted(Grant grant, long now) {
        if (grant.remaining() <= 0 && exhausted.add(grant)) {
            grant.renewedAt = now;
            grant.probedAt = now;
        }
    }

    private void revoke(Grant grant, Effects out) {
        Account account = grant.account;
        account.grants.remove(grant.peer);
        grantsOf(grant.peer).remove(grant);
        if (account.grants.isEmpty()) {
            accounts.remove(account.stream);
            patterns.remove(account.stream);
        }
        if (exhausted.remove(grant)) {
            out.add(new Effect.CreditAvailable(account.stream));
        }
    }

    /** Revokes the grants whose lease a peer's silence has outlasted, so that unused ones delay no later burst. */
    public void expire(Origin peer, long silentNanos, Effects out) {
        for (Grant grant : List.copyOf(grantsOf(peer))) {
            if (silentNanos >= grant.demand.leaseMillis() * 1_000_000) {
                revoke(grant, out);
            }
        }
    }

    public void memberGone(Origin peer, Effects out) {
        List.copyOf(grantsOf(peer)).forEach(grant -> revoke(grant, out));
        byPeer.remove(peer);
    }

    /** Revokes the exhausted grants of some peers. */
    public void waive(Predicate<Origin> peers, Effects out) {
        exhausted.stream().filter(grant -> peers.test(grant.peer)).toList().forEach(grant -> revoke(grant, out));
    }

    public boolean isIdle() {
        return exhausted.isEmpty();
    }

    public void tick(long now, Effects out) {
        for (Grant grant : List.copyOf(exhausted)) {
            long sinceProbe = now - grant.probedAt;
            if (sinceProbe < PROBE_NANOS) {
                continue;
            }
            // Do not count a pause of this process against the peer.
            grant.renewedAt += Math.max(0, Math.min(now - grant.renewedAt, sinceProbe - 2 * PROBE_NANOS));
            if (now - grant.renewedAt >= grant.demand.leaseMillis() * 1_000_000) {
                revoke(grant, out);
            } else {
                grant.probedAt = now;
                if (reach.test(grant.peer, out)) {
                    out.add(new Effect.Send(grant.peer, CreditIssuer.LANE, new CreditRequest(grant.account.stream)));
                }
            }
        }
    }

    /** The bytes published to one stream since it was first limited. */
    private static final class Account {
        private final String stream;
        private final Map<Origin, Grant> grants = new LinkedHashMap<>();

        /** The running total at the last sequence of each batch that some peer has yet to acknowledge. */
        private final TreeMap<Long, Long> spentBySequence = new TreeMap<>();

        private long spent;

        Account(String stream) {
            this.stream = stream;
        }

        void trim() {
            long acknowledged = spent;
            for (Grant grant : grants.values()) {
                acknowledged = Math.min(acknowledged, grant.acknowledged);
            }
            while (!spentBySequence.isEmpty() && spentBySequence.firstEntry().getValue() <= acknowledged) {
                spentBySequence.pollFirstEntry();
            }
        }
    }

    private static final class Grant {
        private final Origin peer;
        private final Account account;
        private Demand demand = Demand.UNLIMITED;
        private long received;
        private long acknowledged;
        private long renewedAt;
        private long probedAt;

        Grant(Origin peer, Account account) {
            this.peer = peer;
            this.account = account;
            this.acknowledged = account.spent;
        }

        long remaining() {
            return acknowledged + demand.window() - account.spent;
        }

        /** The count for a pattern starts again with each link. */
        boolean isProgress(long sequence) {
            return StreamName.isPattern(account.stream) ? sequence != received : sequence > received;
        }

        /** A pattern has no sequences: all its batches are recorded under 0, so its window starts at the latest one. */
        void acknowledge(long sequence) {
            received = isProgress(sequence) ? sequence : received;
            Map.Entry<Long, Long> batch = account.spentBySequence.floorEntry(received);
            if (batch != null && batch.getValue() > acknowledged) {
                acknowledged = batch.getValue();
                account.trim();
            }
        }
    }
}
