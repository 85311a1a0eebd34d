package dev.grapevine.spring.hibernate;

import dev.grapevine.internal.Hashes;
import dev.grapevine.membership.Origin;
import java.math.BigInteger;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.hibernate.cache.spi.access.SoftLock;
import org.jspecify.annotations.Nullable;

/**
 * Decides which cached values are current. Tables, roles and keys are hashed to slots. Each instance stamps a slot with
 * its own clock when it learns of a change, so neither keys nor clocks cross the network. Thread-safe, and without a
 * clock of its own: {@code now} is in monotonic nanoseconds.
 *
 * <p>A value is current if its slot is not locked, and its transaction began after the slot's stamp. A commit locks its
 * slots before the database commits, and they are stamped before they are unlocked. No load can therefore leave the old
 * state behind, however it overlaps with the commit.
 *
 * <p>A member always sends all of its locks, with a rising number. A lost, late or repeated message thus does no harm.
 *
 * <p>A load within the replica lag of a stamp is provisional, because it may have come from a replica that lacks the
 * change. It expires when that lag has passed.
 */
final class SlotTable {

    /** Beyond so many slots, a member's locks are sent as one lock of everything. */
    static final int MAX_LOCKED = 16_384;

    /** Ends a lock whose transaction never reports its end, as Hibernate's soft locks do. */
    static final long LOCK_NANOS = Duration.ofMinutes(1).toNanos();

    private static final int ALL = -1;
    private static final int SLOTS = 1 << 18;
    /** Tables have the lowest slots, and are stamped first. Otherwise a cached query could restore an old entity. */
    private static final int TABLE_SLOTS = 1 << 12;

    /** Slots that this instance has locked. */
    record Lock(long number, SortedSet<Integer> slots, long since) implements SoftLock {}

    /** All slots that a member has locked, in ascending order. */
    record Locks(long number, List<Integer> slots) {
        static final Locks NONE = new Locks(0, List.of());
    }

    private final long lag;
    private final long origin;
    private final AtomicLong clock = new AtomicLong();
    private final AtomicLongArray changedAt = new AtomicLongArray(SLOTS);
    private final Map<Integer, Integer> lockCounts = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> ownCounts = new TreeMap<>();
    private final NavigableMap<Long, Lock> own = new TreeMap<>();
    private final Map<Origin, Locks> others = new HashMap<>();
    private long number;
    private volatile long clearedAt;

    SlotTable(Duration replicaLag, long now) {
        this.lag = replicaLag.toNanos();
        this.origin = now - lag - 1; // a slot without a stamp is past its lag
    }

    /** Ignores the schema, which a deploy may add to the mapping. */
    static int tableSlot(Object table) {
        String name = table.toString();
        return name.substring(name.lastIndexOf('.') + 1).hashCode() & (TABLE_SLOTS - 1);
    }

    /** Returns the slot of an id within a role, or of the whole role for null. All versions must compute the same. */
    static int slot(int role, @Nullable Object id) {
        return TABLE_SLOTS + Math.floorMod(Hashes.mix64(Hashes.mix64(role) + hash(id)), SLOTS - TABLE_SLOTS);
    }

    /** Hibernate's own hashes can differ between JVMs, as for enums. Ids of other types share their role's slot. */
    private static long hash(@Nullable Object id) {
        if (id instanceof Long || id instanceof Integer || id instanceof Short || id instanceof BigInteger) {
            return ((Number) id).longValue() + Hashes.GOLDEN_GAMMA;
        } else if (id instanceof String || id instanceof UUID || id instanceof LocalDate || id instanceof Enum) {
            return Hashes.fnvOfChars(id instanceof Enum<?> constant ? constant.name() : id.toString());
        } else if (id instanceof Object[] parts) {
            return Arrays.stream(parts).mapToLong(SlotTable::hash).reduce(0, (a, b) -> Hashes.mix64(a) + b);
        }
        return id instanceof byte[] bytes ? Arrays.hashCode(bytes) : 0;
    }

    /** Returns a unique timestamp. */
    long timestamp(long now) {
        return clock.accumulateAndGet(now - origin, (last, elapsed) -> Math.max(last + 1, elapsed));
    }

    private long stampOf(int slot) {
        return Math.max(clearedAt, changedAt.get(slot));
    }

    long lastChange(CacheEntry entry) {
        return Math.max(stampOf(entry.slot), changedAt.get(entry.roleSlot));
    }

    /** Must be read before the stamp, which is written before the unlock. */
    private boolean isLocked(int slot) {
        return !lockCounts.isEmpty() && (lockCounts.containsKey(slot) || lockCounts.containsKey(ALL));
    }

    boolean isProvisional(CacheEntry entry) {
        return !entry.isWritten && entry.since - lag <= lastChange(entry);
    }

    boolean isCurrent(CacheEntry entry, long now) {
        return entry.since > cutoff(entry.slot, entry.isWritten ? 0 : lag, true, now)
                && entry.since > cutoff(entry.roleSlot, entry.isWritten ? 0 : lag, true, now)
                && !entry.outcome.isRolledBack;
    }

    /** Returns the timestamp up to which the loads of a slot are outdated. */
    long cutoff(int slot, boolean acceptsProvisional, long now) {
        return cutoff(slot, lag, acceptsProvisional, now);
    }

    private long cutoff(int slot, long lag, boolean acceptsProvisional, long now) {
        long stamp = isLocked(slot) ? Long.MAX_VALUE : stampOf(slot);
        return stamp == Long.MAX_VALUE || (acceptsProvisional && now - origin - stamp < lag) ? stamp : stamp + lag;
    }

    /**
     * Records a change.
     *
     * @param slots in ascending order
     * @param written the new values, which outlast this change unless another one has raced with it
     */
    synchronized void stamp(Collection<Integer> slots, List<CacheEntry> written, long now) {
        List<CacheEntry> current = written.stream()
                .filter(entry -> entry.since > lastChange(entry))
                .toList();
        for (int slot : slots) {
            if (slot == ALL) {
                clear(now);
            } else {
                changedAt.set(slot & (SLOTS - 1), timestamp(now));
            }
        }
        current.forEach(entry -> entry.since = timestamp(now));
    }

    synchronized void clear(long now) {
        clearedAt = Long.MAX_VALUE; // a transaction that begins after the next line must not find old entries
        clearedAt = timestamp(now);
    }

    /** Outdates only the transactions that began up to a past time, so that a read that notices it late is still cached. */
    synchronized void clearUpTo(long time) {
        clearedAt = Math.max(clearedAt, time - origin);
    }

    synchronized Lock lock(Collection<Integer> slots, long now) {
        Lock lock = new Lock(++number, new TreeSet<>(slots), now);
        own.put(lock.number, lock);
        count(lockCounts, lock.slots, 1);
        count(ownCounts, lock.slots, 1);
        return lock;
    }

    /** Releases slots that have been stamped, and returns whether the lock had lasted until now. */
    synchronized boolean unlock(Lock lock) {
        boolean wasHeld = own.remove(lock.number) != null;
        if (wasHeld) {
            number++;
            count(lockCounts, lock.slots, -1);
            count(ownCounts, lock.slots, -1);
        }
        return wasHeld;
    }

    /** Ends this instance's overdue locks, and returns the rest. */
    synchronized Locks ownLocks(long now) {
        while (!own.isEmpty() && now - own.firstEntry().getValue().since >= LOCK_NANOS) {
            Lock overdue = own.firstEntry().getValue();
            stamp(overdue.slots, List.of(), now);
            unlock(overdue);
        }
        return new Locks(number, ownCounts.size() > MAX_LOCKED ? List.of(ALL) : List.copyOf(ownCounts.keySet()));
    }

    /** Replaces a member's locks, unless newer ones have arrived. */
    synchronized void update(Origin member, Locks locks, long now) {
        Locks old = others.getOrDefault(member, Locks.NONE);
        if (locks.number > old.number) {
            others.put(member, locks);
            count(lockCounts, locks.slots, 1);
            stamp(old.slots, List.of(), now);
            count(lockCounts, old.slots, -1);
        }
    }

    /** Releases the locks of a member that is gone. */
    synchronized void remove(Origin member, long now) {
        update(member, new Locks(Long.MAX_VALUE, List.of()), now);
        others.remove(member);
    }

    private static void count(Map<Integer, Integer> counts, Collection<Integer> slots, int change) {
        slots.forEach(slot -> counts.merge(slot, change, (a, b) -> a + b == 0 ? null : a + b));
    }
}
