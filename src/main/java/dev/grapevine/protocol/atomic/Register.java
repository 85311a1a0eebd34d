package dev.grapevine.protocol.atomic;

import dev.grapevine.clock.Dot;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.protocol.atomic.RegisterEntry.Ballot;
import dev.grapevine.protocol.atomic.RegisterEntry.Promise;
import dev.grapevine.protocol.atomic.RegisterEntry.Proposal;
import dev.grapevine.protocol.atomic.RegisterEntry.Receipt;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The promises and proposals that this member's replica held for one key at one time. */
final class Register {

    private static final int MAX_RECEIPTS = 128;

    /** Members that have left still make calls while they drain. Those are the most recent among the absent ones. */
    private static final int MAX_ABSENT_RECEIPTS = 8;

    private final Map<Dot, RegisterEntry> entries = new LinkedHashMap<>();
    private final NavigableMap<Ballot, Promise> promises = new TreeMap<>();
    private final NavigableMap<Ballot, Proposal> proposals = new TreeMap<>();
    private boolean isReadable = true;

    Register(@Nullable Siblings stored) {
        for (Sibling sibling : stored == null ? List.<Sibling>of() : stored.all()) {
            RegisterEntry entry = RegisterEntry.decode(sibling.value());
            if (entry instanceof Promise promise) {
                promises.put(promise.ballot(), promise);
            } else if (entry instanceof Proposal proposal) {
                proposals.put(proposal.ballot(), proposal);
            } else {
                isReadable = false;
                continue;
            }
            entries.put(sibling.dot(), entry);
        }
    }

    boolean isReadable() {
        return isReadable;
    }

    Set<Dot> dots() {
        return entries.keySet();
    }

    List<Dot> dots(Predicate<Ballot> condition) {
        return entries.entrySet().stream()
                .filter(entry -> condition.test(entry.getValue().ballot()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Includes proposals without a promise, since that may not have arrived yet. */
    @Nullable Ballot highest() {
        return entries.values().stream()
                .map(RegisterEntry::ballot)
                .max(Ballot::compareTo)
                .orElse(null);
    }

    @Nullable Promise promise(Ballot ballot) {
        return promises.get(ballot);
    }

    boolean hasProposal(Ballot ballot) {
        return proposals.containsKey(ballot);
    }

    /** Returns whether a round may continue. A higher round removes its promise, also one that was purged since. */
    boolean isLedBy(Ballot ballot) {
        return promises.containsKey(ballot) && ballot.equals(highest());
    }

    /** Returns whether the register is empty, or holds only the promise and the proposal of one round. */
    boolean isSettled() {
        return promises.size() <= 1 && promises.keySet().equals(proposals.keySet());
    }

    /** Like {@link #isSettled}, without the promise of the leading round. */
    boolean isSettledBelow(Ballot leader) {
        return promises.size() <= 2 && promises.headMap(leader).keySet().equals(proposals.keySet());
    }

    private @Nullable Proposal latest() {
        return proposals.descendingMap().values().stream()
                .filter(proposal -> promises.containsKey(proposal.ballot()))
                .findFirst()
                .orElse(null);
    }

    AtomicValue value() {
        Proposal latest = latest();
        return latest == null ? AtomicValue.ABSENT : latest.value();
    }

    private List<Receipt> receipts() {
        Proposal latest = latest();
        return latest == null ? List.of() : latest.receipts();
    }

    @Nullable Receipt receipt(long proposer) {
        return receipts().stream()
                .filter(receipt -> receipt.proposer() == proposer)
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns the proposal that follows this register's value. Each proposer whose promise it supersedes gets a receipt.
     *
     * @param room the bytes that the proposal may take
     */
    Proposal successor(Ballot ballot, AtomicValue value, LongPredicate isPresent, int room) {
        Receipt own = receipt(ballot.proposer());
        Map<Long, Receipt> recentFirst = new LinkedHashMap<>();
        recentFirst.put(
                ballot.proposer(),
                new Receipt(ballot.proposer(), own == null ? ballot.serial() : own.since(), ballot.serial()));
        for (Ballot rival : promises.keySet()) { // a proposer's earliest round has its lowest ballot
            Receipt known = receipt(rival.proposer());
            recentFirst.putIfAbsent(
                    rival.proposer(), known == null ? new Receipt(rival.proposer(), rival.serial(), 0) : known);
        }
        receipts().forEach(receipt -> recentFirst.putIfAbsent(receipt.proposer(), receipt));

        int fitting = (room - RegisterEntry.PROPOSAL_BYTES - value.length()) / RegisterEntry.RECEIPT_BYTES;
        List<Receipt> kept = new ArrayList<>();
        int absent = 0;
        for (Receipt receipt : recentFirst.values()) {
            boolean isNeeded = isPresent.test(receipt.proposer()) || ++absent <= MAX_ABSENT_RECEIPTS;
            if (isNeeded && kept.size() < Math.min(MAX_RECEIPTS, fitting)) {
                kept.add(receipt);
            }
        }
        return new Proposal(ballot, value, kept);
    }
}
