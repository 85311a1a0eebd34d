package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.MemberRumor;
import dev.grapevine.protocol.frame.MembershipFrame;
import dev.grapevine.protocol.frame.MembershipFrame.Part;
import dev.grapevine.protocol.frame.MembershipFrame.Sync;
import dev.grapevine.protocol.frame.MembershipFrame.SyncBuckets;
import dev.grapevine.protocol.frame.MembershipFrame.SyncDigest;
import dev.grapevine.protocol.frame.MembershipFrame.SyncHashes;
import dev.grapevine.protocol.frame.MembershipFrame.SyncRequest;
import dev.grapevine.protocol.step.RejectReason;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Anti-entropy for the member table. Compares it over each new link and periodically with a random peer, to repair what
 * gossip missed. The exchange narrows down in steps: the size and root hash of the view, which end it if they match;
 * the bucket hashes, if the view is large; the record hashes in the differing buckets; and finally the missing records.
 * The receiver of a record replies with any newer version. Each reply strictly overrides what it answers, so the
 * exchange terminates.
 *
 * <p>Tombstones are not compared. They are sent in reply to a claim that a dead member is alive, and a new member
 * receives the latest ones, as does one that {@linkplain RumorHandler returns}.
 */
final class TableSync {

    /** The maximum number of tombstones sent to a new member, newest first. */
    static final int MAX_TOMBSTONES = 128;

    /** The number of gossip intervals without a membership change after which an extra comparison runs. */
    static final int STABLE_INTERVALS = 5;

    /** The view size up to which the bucket step is skipped. */
    static final int SMALL_VIEW = 64;

    private final MembershipSettings settings;
    private final MemberTable table;
    private final GossipSender sender;
    private final ViewUpdater view;
    private final RumorHandler rumorHandler;
    private final TableDelta delta;
    private final TableTransferTracker transfers = new TableTransferTracker();
    private final SyncQuota quota = new SyncQuota();
    private final BooleanSupplier holdsJoins;
    private long next;
    private long turnover;

    /** The time at which the last membership change counts as settled. */
    private @Nullable Long stableAt;

    /** Null outside the initial sync. */
    private @Nullable InitialViewTracker initial;

    TableSync(
            MembershipSettings settings,
            MemberTable table,
            GossipSender sender,
            ViewUpdater view,
            RumorHandler rumorHandler,
            BooleanSupplier holdsJoins) {
        this.holdsJoins = holdsJoins;
        this.settings = settings;
        this.table = table;
        this.sender = sender;
        this.view = view;
        this.rumorHandler = rumorHandler;
        this.delta = new TableDelta(table);
    }

    void start(long now) {
        next = now + settings.syncInterval().toNanos();
    }

    void initialSync(boolean active) {
        initial = active ? new InitialViewTracker(table, sender) : null;
    }

    boolean knowsMembersOf(Origin peer, Step step) {
        // The reply to a query during a transfer would be mistaken for its end.
        return initial == null || (isIdle() && initial.covers(peer, step));
    }

    boolean isReportedByAll() {
        return initial != null && initial.isReportedByAll();
    }

    boolean isIdle() {
        return !transfers.isInProgress();
    }

    void tick(Step step) {
        if (transfers.isStuck(step.now())) {
            endTransfer(step);
        }
        if (!hasStabilized(step.now()) && step.now() - next < 0) {
            return;
        }
        next = step.now() + settings.syncInterval().toNanos();
        for (Origin peer : sender.peers().draw(1, null)) {
            sendDigest(peer, step);
        }
    }

    /**
     * Returns true once each time membership has been stable for {@link #STABLE_INTERVALS}. Gossip can miss a node,
     * especially one with few links to peers that have many, and the extra comparison repairs that quickly.
     */
    private boolean hasStabilized(long now) {
        if (turnover != view.turnover()) {
            turnover = view.turnover();
            stableAt = now + STABLE_INTERVALS * settings.gossipInterval().toNanos();
        }
        boolean again = stableAt != null && now - stableAt >= 0;
        if (again) {
            stableAt = null;
        }
        return again;
    }

    /** Handles a new link. The dialling side starts the comparison; the other only sends any accusation. */
    void linkUp(Origin peer, boolean dialled, Step step) {
        if (initial != null) {
            initial.linkUp(peer, step.now());
        }
        if (dialled && initial != null) {
            initial.query(peer, step);
        } else if (dialled) {
            sendDigest(peer, step);
        } else {
            sender.sendAccusation(peer, step);
        }
    }

    void linkDown(Origin peer, Step step) {
        if (initial != null) {
            initial.linkDown(peer);
        }
        quota.forget(peer);
        if (transfers.forget(peer)) {
            endTransfer(step);
        }
    }

    void sendDigest(Origin peer, Step step) {
        sender.send(peer, digest(sender.rumorsFor(peer)), step);
    }

    void receive(Origin from, MembershipFrame frame, Step step) {
        if (frame instanceof Sync sync) {
            boolean transferred = transfers.isFrom(from);
            int known = table.presentCount();
            // The rest of the cluster already knows a transferred table, so it is not gossiped.
            sender.suppress(transferred);
            answer(from, sync, step);
            sender.suppress(false);
            if (transferred && table.presentCount() > known) {
                transfers.progress(step.now());
            }
        } else if (frame instanceof SyncDigest digest) {
            if (initial != null) {
                initial.received(from, digest, step.now());
            }
            compare(from, digest, step);
        } else if (frame instanceof SyncBuckets buckets) {
            narrow(from, buckets, step);
        } else if (frame instanceof SyncHashes hashes) {
            exchange(from, hashes, step);
        } else if (frame instanceof SyncRequest request) {
            serve(from, request, step);
        }
    }

    private SyncDigest digest(List<MemberRumor> rumors) {
        boolean reported = !holdsJoins.getAsBoolean() && !view.isAnnouncing();
        return new SyncDigest(table.presentCount(), table.digest().root(), rumors, reported);
    }

    private void compare(Origin from, SyncDigest digest, Step step) {
        if (transfers.isFrom(from)) {
            endTransfer(step);
        }
        int here = table.presentCount();
        int there = digest.members();
        if (here == there && table.digest().root() == digest.hash()) {
            return;
        }
        if (isNewcomer(here, there)) {
            if (transfers.begin(from, step.now())) {
                sender.send(from, new SyncRequest(true, List.of()), step);
            }
        } else if (isNewcomer(there, here)) {
            sender.send(from, digest(List.of()), step); // prompts the peer to request the table
        } else if (Math.max(here, there) > SMALL_VIEW) {
            sender.send(from, new SyncBuckets(delta.buckets()), step);
        } else {
            BitSet all = new BitSet();
            all.set(0, ViewHash.BUCKETS);
            sendHashes(from, all, step);
        }
    }

    /** Returns whether one view is at most a quarter of the other. A full transfer is then cheaper than a diff. */
    private static boolean isNewcomer(int here, int there) {
        return here <= there / 4;
    }

    private void narrow(Origin from, SyncBuckets buckets, Step step) {
        if (buckets.hashes().size() != ViewHash.BUCKETS) {
            step.reject(
                    RejectReason.INVALID_RANGE,
                    from,
                    "expected " + ViewHash.BUCKETS + " bucket hashes, but got "
                            + buckets.hashes().size());
            return;
        }
        sendHashes(from, delta.differing(buckets.hashes()), step);
    }

    private void sendHashes(Origin peer, BitSet buckets, Step step) {
        for (List<Part> parts : delta.hashes(buckets)) {
            sender.send(peer, new SyncHashes(parts), step);
        }
    }

    private void exchange(Origin from, SyncHashes hashes, Step step) {
        for (Part part : hashes.parts()) {
            if (part.first() < 0 || part.first() > part.last() || part.last() >= ViewHash.BUCKETS) {
                step.reject(
                        RejectReason.INVALID_RANGE,
                        from,
                        "invalid bucket range: " + part.first() + " to " + part.last());
                return;
            }
        }
        TableDelta.Difference difference = delta.difference(hashes.parts());
        give(from, delta.claims(difference.lackedThere()), step);
        List<Long> lacked = difference.lackedHere();
        for (int i = 0; i < lacked.size(); i += MembershipFrame.MAX_HASHES) {
            List<Long> part = lacked.subList(i, Math.min(lacked.size(), i + MembershipFrame.MAX_HASHES));
            sender.send(from, new SyncRequest(false, part), step);
        }
    }

    private void serve(Origin from, SyncRequest request, Step step) {
        if (!request.whole()) {
            give(from, delta.withHashes(request.hashes()), step);
        } else if (transfers.mayServe(from, step.now())) {
            send(from, Lane.BULK, wholeTable(from), step);
            sender.send(from, Lane.BULK, digest(List.of()), step);
        } else {
            step.reject(RejectReason.TOO_MANY_REQUESTS, from, "whole member table requested again too soon");
        }
    }

    /** Sends missing or requested records. Large sets use the bulk lane, so they do not delay urgent frames. */
    private void give(Origin peer, List<MemberRumor> claims, Step step) {
        if (quota.grant(peer, claims.size(), table.presentCount(), step.now())) {
            send(peer, claims.size() > SMALL_VIEW ? Lane.BULK : Lane.CONTROL, claims, step);
        } else {
            step.reject(RejectReason.TOO_MANY_REQUESTS, peer, "quota of member table records exceeded");
        }
    }

    /**
     * Ends a transfer and starts a comparison with the other peers, which may know no members yet, or different ones.
     */
    private void endTransfer(Step step) {
        Origin source = transfers.end();
        for (Origin peer : sender.linked()) {
            if (!peer.equals(source)) {
                sender.send(peer, digest(List.of()), step);
            }
        }
    }

    private void answer(Origin from, Sync sync, Step step) {
        LinkedHashSet<MemberRumor> better = new LinkedHashSet<>();
        // A suspect is sent as Alive followed by Suspect, and only the stronger claim reflects the peer's record.
        // Answering the weaker one too would loop for as long as both sides suspect the member.
        Map<Origin, MemberRumor> held = new LinkedHashMap<>();
        for (MemberRumor claim : sync.rumors()) {
            rumorHandler.handle(claim, from, step);
            if (!RumorPrecedence.isInvalid(claim)) {
                better.addAll(superseding(claim));
                held.merge(claim.subject(), claim, RumorPrecedence::stronger);
            }
        }
        held.values().forEach(claim -> better.addAll(better(claim)));
        send(from, Lane.CONTROL, new ArrayList<>(better), step);
    }

    private List<MemberRumor> superseding(MemberRumor claim) {
        if (table.isPresent(claim.subject())) {
            return List.of();
        }
        Member member = claim instanceof MemberRumor.Alive alive ? alive.member() : null;
        MemberRecord superseder = view.supersederOf(claim.subject(), member);
        return superseder == null ? List.of() : superseder.claims();
    }

    private List<MemberRumor> better(MemberRumor claim) {
        MemberRecord held = table.peek(claim.subject());
        return held != null && isBetter(held, claim) ? held.claims() : List.of();
    }

    private static boolean isBetter(MemberRecord held, MemberRumor claim) {
        List<MemberRumor> claims = held.claims();
        @Nullable MemberRumor strongest = claims.isEmpty() ? null : claims.get(claims.size() - 1);
        return strongest != null
                && RumorPrecedence.overrides(strongest, RumorPrecedence.status(claim), claim.incarnation());
    }

    /** Returns every present member and the latest tombstones, preceded by any accusation against the peer. */
    private List<MemberRumor> wholeTable(Origin peer) {
        LinkedHashSet<MemberRumor> rumors = new LinkedHashSet<>();
        MemberRecord own = table.peek(peer);
        MemberRumor accusation = own == null ? null : own.accusation();
        if (accusation != null) {
            rumors.add(accusation);
        }
        table.presentRecords().forEach(record -> rumors.addAll(record.claims()));
        table.latestTombstones(MAX_TOMBSTONES).forEach(record -> rumors.addAll(record.claims()));
        return new ArrayList<>(rumors);
    }

    private void send(Origin peer, Lane lane, List<MemberRumor> rumors, Step step) {
        List<MemberRumor> valid =
                rumors.stream().filter(rumor -> mayPassOn(rumor, peer)).toList();
        for (List<MemberRumor> part : GossipSender.split(valid)) {
            sender.send(peer, lane, new Sync(part), step);
        }
    }

    private boolean mayPassOn(MemberRumor rumor, Origin peer) {
        return !(rumor instanceof MemberRumor.Suspect claim)
                || claim.subject().equals(peer)
                || table.isPresent(claim.accuser());
    }

    /**
     * Limits the records sent to each linked peer in response to hashes, because a few bytes can request the whole
     * table. The quota is twice the table: a peer lacks at most all of it, and asks twice if both sides start a
     * comparison together.
     */
    private static final class SyncQuota {

        private static final class Account {
            long until;
            long given;
        }

        private final TreeMap<Origin, Account> accounts = new TreeMap<>();

        /** Returns whether the peer's quota covers these records, and deducts them if so. */
        boolean grant(Origin peer, int records, int tableSize, long now) {
            Account account = accounts.get(peer);
            if (account == null || now - account.until >= 0) {
                account = new Account();
                account.until = now + TableTransferTracker.IDLE_TIMEOUT;
                accounts.put(peer, account);
            }
            if (account.given + records > 2L * Math.max(tableSize, SMALL_VIEW)) {
                return false;
            }
            account.given += records;
            return true;
        }

        void forget(Origin peer) {
            accounts.remove(peer);
        }
    }
}
