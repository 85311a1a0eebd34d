package dev.grapevine.spring.hibernate;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.spring.support.ManagedNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.test.util.ReflectionTestUtils;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** The cache's state machines on a simulated node. It makes the calls of Hibernate's adapters, which would block. */
@NullMarked
public final class SimulatedCache {

    private final ChangeTracker tracker;
    private final CacheLease lease;
    private final int role;
    private final Map<Integer, CacheEntry> entries = new HashMap<>();

    public SimulatedCache(Grapevine node, Scheduler scheduler, Duration leaseExcess) {
        SharedCaches caches = new SharedCaches(node, scheduler);
        // Without a replica lag, whose expiry would hide a stale entry.
        tracker = new ChangeTracker(node, caches, ReadLease.LENGTH, Duration.ZERO, scheduler);
        ReflectionTestUtils.setField(tracker, "leaseLength", ReadLease.LENGTH.plus(leaseExcess));
        lease = new CacheLease(new ManagedNode(node), caches, tracker, true, false);
        role = lease.add("rows");
        lease.serve().onErrorComplete(IllegalStateException.class).subscribe();
    }

    public @Nullable Object get(int id) {
        CacheEntry entry = entries.get(id);
        return lease.coversAt(role, tracker.nanos()) && entry != null && tracker.slots.isCurrent(entry, tracker.nanos())
                ? entry.value
                : null;
    }

    /** Begins a transaction that reads a value, and returns the step that caches it. */
    public Runnable load(int id, Object value) {
        CacheEntry entry = new CacheEntry(
                value,
                SlotTable.slot(role, null),
                SlotTable.slot(role, id),
                new CacheEntry.Outcome(),
                false,
                tracker.now());
        return () -> {
            if (lease.coversAt(role, tracker.nanos())) {
                entries.put(id, entry);
            }
        };
    }

    public Mono<?> commit(int id, Mono<?> database) {
        SlotTable.Lock lock = tracker.slots.lock(List.of(SlotTable.slot(role, id)), tracker.nanos());
        return tracker.sendLocks().then(database).doOnSuccess(done -> tracker.commit(lock, lock.slots(), List.of()));
    }
}
