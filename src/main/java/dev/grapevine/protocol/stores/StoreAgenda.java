package dev.grapevine.protocol.stores;

import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreRegistry.Store;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Tracks the stores that have work, so that no step or tick visits the others. An input wakes the store that it
 * concerns. A tick visits the stores that are awake, and lets those without work sleep until their next deadline.
 */
final class StoreAgenda {

    /** Stands for no deadline, and cannot overflow. */
    static final long FAR_NANOS = 1L << 60;

    /** If inputs have touched more stores, one tick costs less than asking each of them after every step. */
    private static final int MAX_TOUCHED = 8;

    /** Maintenance follows the monotonic clock and can wait for any tick. Expiry follows the wall clock and cannot. */
    private record Sleeper(String name, Store store, long maintenanceAt, long expiryMillis) {}

    private final Map<String, Store> awake = new TreeMap<>();
    /** The awake stores whose deadlines may have changed since the last tick. */
    private final Map<String, Store> touched = new LinkedHashMap<>();

    private final Map<String, Sleeper> asleep = new HashMap<>();
    private final TreeSet<Sleeper> byMaintenance;
    private final TreeSet<Sleeper> byExpiry =
            new TreeSet<>(Comparator.comparingLong(Sleeper::expiryMillis).thenComparing(Sleeper::name));
    /** The earliest deadline of all stores at the last tick. */
    private long dueAt;

    private long lastMillis;

    StoreAgenda(Time start) {
        this.byMaintenance =
                new TreeSet<>(Comparator.<Sleeper>comparingLong(sleeper -> sleeper.maintenanceAt - start.nanos())
                        .thenComparing(Sleeper::name));
        this.dueAt = start.nanos() + FAR_NANOS;
    }

    /** Must be called whenever a store may gain work. */
    void wake(Store store) {
        if (touched.put(store.name(), store) == null) {
            awake.put(store.name(), store);
            Sleeper sleeper = asleep.remove(store.name());
            if (sleeper != null) {
                byMaintenance.remove(sleeper);
                byExpiry.remove(sleeper);
            }
        }
    }

    /** Removes a store that is awake. */
    void remove(Store store) {
        awake.remove(store.name());
        touched.remove(store.name());
    }

    /** Returns a live view of the stores that may have work, in the order of their names. */
    Collection<Store> awake() {
        return awake.values();
    }

    /** Begins a tick. */
    void wakeDue(Time now) {
        boolean isSetBack = now.wallMillis() < lastMillis; // expired values may be live again
        lastMillis = now.wallMillis();
        while (!asleep.isEmpty() && (isSetBack || byExpiry.first().expiryMillis <= now.wallMillis())) {
            wake(byExpiry.first().store);
        }
        while (!asleep.isEmpty() && now.nanos() - byMaintenance.first().maintenanceAt >= 0) {
            wake(byMaintenance.first().store);
        }
    }

    boolean noneAsleep(Predicate<Store> hasWork) {
        return asleep.values().stream().map(Sleeper::store).noneMatch(hasWork);
    }

    /**
     * Ends a tick.
     *
     * @param maxSleep for how long ticks may skip a store, apart from its expiry
     * @param untilTick when a store that stays awake needs a tick of its own
     */
    void plan(ToLongFunction<Store> maxSleep, ToLongFunction<Store> untilTick, Time now) {
        long until = FAR_NANOS;
        touched.clear();
        for (Store store : List.copyOf(awake.values())) {
            long nanos = maxSleep.applyAsLong(store);
            if (nanos > 0) {
                Sleeper sleeper = new Sleeper(
                        store.name(),
                        store,
                        now.nanos() + nanos,
                        store.replica().nextDue());
                awake.remove(store.name());
                asleep.put(store.name(), sleeper);
                byMaintenance.add(sleeper);
                byExpiry.add(sleeper);
            } else {
                until = Math.min(until, untilTick.applyAsLong(store));
            }
        }
        dueAt = now.nanos() + (asleep.isEmpty() ? until : Math.min(until, until(byExpiry.first().expiryMillis, now)));
    }

    long untilTick(ToLongFunction<Store> untilTick, Time now) {
        if (touched.size() > MAX_TOUCHED) {
            return 0;
        }
        long until = dueAt - now.nanos();
        for (Store store : touched.values()) {
            until = Math.min(until, untilTick.applyAsLong(store));
        }
        return Math.max(0, until);
    }

    /** Returns the nanoseconds until a wall-clock time. */
    static long until(long wallMillis, Time now) {
        return wallMillis <= now.wallMillis()
                ? 0
                : Math.min(wallMillis - now.wallMillis(), FAR_NANOS / 1_000_000) * 1_000_000;
    }
}
