package dev.grapevine.spring.hibernate;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.internal.Hashes;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.runtime.call.LocalHandlers;
import dev.grapevine.spring.support.Waiter;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.util.context.Context;

/**
 * Records when data last changed anywhere in the cluster. Tables, roles and keys are hashed to slots, and only slots
 * are sent. Each instance stamps them with its own logical clock, so neither keys nor clocks cross the network.
 */
final class ChangeTracker {

    private static final Logger LOG = LoggerFactory.getLogger(ChangeTracker.class);

    private static final int SLOTS = 1 << 18;
    /** Tables have the lowest slots, and are stamped first. Otherwise a cached query could restore an old entity. */
    private static final int TABLE_SLOTS = 1 << 12;
    /** Keeps the shared cache's log of evictions small. */
    private static final int SLOTS_PER_EVICTION = 16;

    private final AtomicLong clock = new AtomicLong();
    private final AtomicLongArray changedAt = new AtomicLongArray(SLOTS);
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final Grapevine node;
    private final Duration wait;
    private final SharedCache<byte[]> shared;
    private volatile long clearedAt;

    ChangeTracker(Grapevine node, SharedCaches caches, Duration wait) {
        this.node = node;
        this.wait = wait;
        this.shared = caches.registerTracked("grapevine.hibernate", Codecs.byteArray(), this::received, this::clear);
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
            return Arrays.stream(parts).mapToLong(ChangeTracker::hash).reduce(0, (a, b) -> Hashes.mix64(a) + b);
        }
        return id instanceof byte[] bytes ? Arrays.hashCode(bytes) : 0;
    }

    long now() {
        return clock.incrementAndGet();
    }

    long lastChange(int slot) {
        return Math.max(clearedAt, changedAt.get(slot));
    }

    long lastChange(CacheEntry entry) {
        return Math.max(lastChange(entry.slot), changedAt.get(entry.roleSlot));
    }

    /**
     * Stamps slots on all instances.
     *
     * @param slots in ascending order
     * @param written the new values, which outlast this change unless another one has raced with it
     */
    void publish(List<Integer> slots, List<CacheEntry> written) {
        synchronized (this) {
            List<CacheEntry> current = written.stream()
                    .filter(entry -> entry.since > lastChange(entry))
                    .toList();
            slots.forEach(slot -> changedAt.set(slot, now()));
            current.forEach(entry -> entry.since = now());
        }
        for (int from = 0; from < slots.size(); from += SLOTS_PER_EVICTION) {
            List<Integer> part = slots.subList(from, Math.min(slots.size(), from + SLOTS_PER_EVICTION));
            ByteBuffer out = ByteBuffer.allocate(Integer.BYTES * part.size());
            part.forEach(out::putInt);
            shared.evictElsewhere(out.array());
        }
    }

    /** Also waits on an interrupted thread and a draining node, since tasks commit there during a shutdown. */
    void awaitPeers() {
        if (node.currentState() == JoinState.STOPPED) {
            if (!hasWarned.getAndSet(true)) {
                LOG.warn(
                        "A transaction has changed cached data after Grapevine stopped, as in a @PreDestroy method. Other"
                                + " instances may read the old state for 30 s. Write in a ContextClosedEvent listener instead");
            }
        } else if (!wait.isZero()) {
            boolean isInterrupted = Thread.interrupted();
            Waiter.awaitAtMost(
                    shared.awaitPeers(wait).contextWrite(Context.of(LocalHandlers.NEEDED_UNTIL_STOP, true)),
                    wait.multipliedBy(2));
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Publishes a change whose transaction Hibernate does not see, such as one in JDBC. If Spring manages a transaction
     * on this thread, it is published again at its end, because until then others can cache the old state.
     */
    void publishAndAwait(List<Integer> slots) {
        publish(slots, List.of());
        if (!TransactionSynchronizationManager.isSynchronizationActive()) {
            awaitPeers();
            return;
        }
        for (TransactionSynchronization registered : TransactionSynchronizationManager.getSynchronizations()) {
            if (registered instanceof Repetition repetition && repetition.tracker == this) {
                repetition.slots.addAll(slots);
                return;
            }
        }
        TransactionSynchronizationManager.registerSynchronization(new Repetition(this, new TreeSet<>(slots)));
    }

    private record Repetition(ChangeTracker tracker, SortedSet<Integer> slots) implements TransactionSynchronization {
        @Override
        public void afterCompletion(int status) {
            tracker.publish(List.copyOf(slots), List.of());
            tracker.awaitPeers();
        }
    }

    private synchronized void received(byte[] slots) {
        for (ByteBuffer in = ByteBuffer.wrap(slots); in.remaining() >= Integer.BYTES; ) {
            changedAt.set(in.getInt() & (SLOTS - 1), now());
        }
    }

    synchronized void clear() {
        clearedAt = Long.MAX_VALUE; // a transaction that begins after the next line must not find old entries
        clearedAt = now();
    }

    void close() {
        shared.close();
    }
}
