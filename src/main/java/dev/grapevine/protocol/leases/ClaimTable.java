package dev.grapevine.protocol.leases;

import dev.grapevine.protocol.leases.Claim.State;
import dev.grapevine.protocol.leases.Rivals.Entry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of the store of claims, with the time at which this member first saw each. The store has no time to live,
 * because a clock that is ahead would hide a live claim.
 */
final class ClaimTable {

    /** The name of the entries that keep the highest token of all that were removed. */
    static final String FLOOR = "floor/";

    final String self;

    private final LeaseAgenda agenda;

    /** The lists are replaced, never changed. */
    private final Map<String, List<Entry>> byName = new LinkedHashMap<>();

    private long version;

    ClaimTable(String self, LeaseAgenda agenda) {
        this.self = self;
        this.agenda = agenda;
    }

    /** Returns whether the entry has changed. Observing a version late only delays its expiry. */
    boolean observe(ClaimKey key, @Nullable Claim claim) {
        if (Objects.equals(claim, get(key))) {
            return false;
        }
        replace(key, claim == null ? null : observed(key, claim, agenda.nanos()));
        return true;
    }

    /** Returns the known entry of a version, or a new one that is first seen now. */
    Entry observed(ClaimKey key, Claim claim, long now) {
        Entry known = entry(key);
        return known != null && known.claim().equals(claim) ? known : new Entry(key, claim, now, claim.expiry(), false);
    }

    private void replace(ClaimKey key, @Nullable Entry entry) {
        List<Entry> entries = new ArrayList<>(named(key.name()));
        entries.removeIf(other -> other.key().equals(key));
        if (entry != null) {
            entries.add(entry);
        }
        byName.compute(key.name(), (same, earlier) -> entries.isEmpty() ? null : entries);
    }

    List<Entry> named(String name) {
        return byName.getOrDefault(name, List.of());
    }

    boolean hasMoreThanFloor() {
        return byName.size() > (named(FLOOR).size() == 1 ? 1 : 0);
    }

    Stream<Entry> all() {
        return byName.values().stream().flatMap(List::stream);
    }

    private @Nullable Entry entry(ClaimKey key) {
        for (Entry entry : named(key.name())) {
            if (entry.key().equals(key)) {
                return entry;
            }
        }
        return null;
    }

    @Nullable Claim get(ClaimKey key) {
        Entry entry = entry(key);
        return entry == null ? null : entry.claim();
    }

    Rivals rivals(List<Entry> entries) {
        List<Entry> others = new ArrayList<>();
        for (Entry entry : entries) {
            if (!entry.key().owner().equals(self)) {
                others.add(entry.claim().timeout() < entry.claim().expiry() ? limitedByHeartbeat(entry) : entry);
            }
        }
        return new Rivals(others);
    }

    private Entry limitedByHeartbeat(Entry entry) {
        Claim claim = entry.claim();
        Entry heartbeat = entry(ClaimKey.heartbeat(entry.key().owner(), claim.timeout()));
        long renewedFor = heartbeat == null ? 0 : Math.max(0, heartbeat.seenAt() - entry.seenAt());
        return new Entry(
                entry.key(), claim, entry.seenAt(), Math.min(claim.expiry(), renewedFor + claim.timeout()), false);
    }

    void passOver(Entry waiting) {
        replace(waiting.key(), new Entry(waiting.key(), waiting.claim(), waiting.seenAt(), waiting.lifetime(), true));
    }

    /**
     * Removes the expired claims of a name that this member has won, since a new member would respect each for another
     * lease time. The winner's token is higher, so the floor need not rise. As in a sweep, heartbeats do not count.
     */
    void removeExpired(String name) {
        for (Entry entry : named(name)) {
            if (entry.isClaim() && entry.remaining(agenda.nanos()) <= 0) {
                write(entry.key(), null);
            }
        }
    }

    /** Returns the highest token that has been removed. */
    long floor() {
        return new Rivals(named(FLOOR)).highestToken();
    }

    /** Writes a new version of one of this member's entries. */
    void write(ClaimKey key, State state, long token, long ticket, LeaseTerms terms, long heartbeatSpan) {
        write(key, new Claim(state, token, ++version, ticket, terms.expiry(heartbeatSpan), terms.expiry()));
    }

    /** Writes a held claim that no heartbeat renews. */
    void holdFor(ClaimKey key, long token, long expiry) {
        write(key, new Claim(State.HELD, token, ++version, 0, expiry, expiry));
    }

    void write(ClaimKey key, @Nullable Claim claim) {
        observe(key, claim);
        agenda.write(new LeaseEffect.Write(key, claim));
    }
}
