package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.spring.cache.SimulatedSpringCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import reactor.core.publisher.Mono;

/**
 * All instances cache and change the rows of one database, with the calls that Spring's annotations make. A few rows
 * change often, so that loads race with evictions. The others change rarely, so that a lost eviction stays visible.
 * Every third row is loaded and written through by hand, with {@code get} and {@code put}.
 */
@NullMarked
final class SpringCacheWorkload extends ReadLeaseWorkload {

    private static final int ROWS = 200;
    private static final int HOT_ROWS = 3;
    private static final int ABSENT = -1;
    private static final Duration WAIT = Duration.ofMillis(250);

    /** The longest time until a lost member is declared dead. */
    private static final long REMOVAL = 25_000;

    private static final class Change {
        final Instance writer;
        final long began;

        /** The instances that may already have declared the writer dead. */
        final List<Instance> estranged;

        List<Instance> awaited = List.of();
        boolean hasReturned;

        Change(Instance writer, long began, List<Instance> estranged) {
            this.writer = writer;
            this.began = began;
            this.estranged = estranged;
        }
    }

    private static final class Cache {

        /** Is keyed by the row. */
        final ConcurrentMap<Object, Object> values = new ConcurrentHashMap<>();

        /** When each load by hand that is in flight began. */
        final Map<Integer, Long> misses = new HashMap<>();

        /** When the instance last declared a member dead, which ends every excuse for that member's earlier changes. */
        final Map<Origin, Long> deaths = new HashMap<>();

        final SharedCaches registry;
        final SharedCache<Object> shared;
        final org.springframework.cache.Cache direct;

        Cache(Instance instance) {
            registry = new SharedCaches(instance.node, instance.scheduler);
            SimulatedSpringCache spring = SimulatedSpringCache.of(
                    new ConcurrentMapCache("prices", values, false), registry, instance.scheduler);
            shared = spring.shared();
            direct = spring.direct();
        }

        int valueOf(int row) {
            return (Integer) values.getOrDefault(row, ABSENT);
        }

        boolean isOlder(int row, int value) {
            return valueOf(row) != ABSENT && valueOf(row) < value;
        }
    }

    /** A row's value is its number of changes. */
    private final List<List<Change>> rows =
            Stream.<List<Change>>generate(ArrayList::new).limit(ROWS).toList();

    private final Map<Instance, Cache> caches = new HashMap<>();
    private @Nullable Change lastChange;

    SpringCacheWorkload(SwarmRun run) {
        super(run);
        run.targets(Fault.Aim.LEAVER) // Spring flushes the batches just before the node stops
                .filter(instance -> instance.leftAt < now())
                .flatMap(instance -> caches.get(instance).registry.flush().onErrorComplete())
                .subscribe(null, run::fail);
    }

    @Override
    void start(Instance instance) {
        Cache cache = new Cache(instance);
        caches.put(instance, cache);
        instance.node
                .membership()
                .filter(event -> event.type() == MembershipEvent.Type.DIED)
                .flatMap(event ->
                        instance.delay(20).thenReturn(Map.entry(event.member().origin(), now())))
                .subscribe(death -> cache.deaths.put(death.getKey(), death.getValue()), run::fail);
    }

    @Override
    void write(Instance writer, SimulationRandom random) {
        List<Change> changes = Stream.generate(() -> change(writer, random))
                .limit(random.nextInt(1, 3))
                .toList();
        if (random.nextInt(3) == 0) { // a direct call outside a request does not wait, so a batch remains unsent
            run.offer(Fault.Aim.HOLDER, writer);
            changes.forEach(change -> change.hasReturned = true);
            return;
        }
        long began = now();
        Mono<Void> wait = caches.get(writer).shared.awaitPeers(WAIT).doOnSuccess(done -> {
            // A broken link elsewhere, or the exit of a member that passes it on, can delay an eviction beyond the
            // wait.
            boolean isTimely = timeline.cost(Column.MESSAGES, began) < WAIT.toMillis()
                    && timeline.instances.stream()
                            .allMatch(other -> other.isRunning() || other.exitedAt < began - PROMPT);
            for (Change change : changes) {
                change.hasReturned = true;
                change.awaited = reachedSince(writer, began).stream()
                        .filter(reader -> isTimely && reader.leftAt > now())
                        .toList();
                lastChange = change;
            }
            readEverywhere(random);
        });
        callLocal(writer, "a change", 400, wait);
    }

    private Change change(Instance writer, SimulationRandom random) {
        Cache cache = caches.get(writer);
        int row = random.nextInt(random.nextBoolean() ? HOT_ROWS : ROWS);
        SharedCache.Load<Object> load = cache.shared.beginLoad();
        Change change = new Change(
                writer,
                now(),
                running().stream()
                        .filter(other -> mayHaveLost(other, writer, now()))
                        .toList());
        rows.get(row).add(change);
        int value = rows.get(row).size();
        if (random.nextInt(200) == 0) {
            cache.shared.clear();
        } else if (isByHand(row) && !cache.misses.containsKey(row)) { // else the put would answer that miss
            cache.direct.put(row, value);
        } else if (random.nextInt(3) == 0) {
            load.replace(row, () -> cache.values.put(row, value));
        } else {
            cache.shared.evict(row);
        }
        if (random.nextInt(8) == 0) {
            sendEvent(cache.registry.evictionMark(), row, value, random);
        }
        return change;
    }

    /** The event itself travels faster than any eviction, and through any partition. */
    private void sendEvent(String mark, int row, int value, SimulationRandom random) {
        List<Instance> receivers = timeline.servingSince(now());
        if (!receivers.isEmpty()) {
            Instance receiver = receivers.get(random.nextInt(receivers.size()));
            Cache cache = caches.get(receiver);
            receiver.delay(0)
                    .then(cache.registry.awaitEvictions(mark))
                    .subscribe(
                            null,
                            run::fail,
                            () -> audit.check(
                                    "an event follows its publisher's evictions",
                                    !cache.isOlder(row, value),
                                    () -> receiver + " at " + now() + " missed the change at "
                                            + rows.get(row).get(value - 1).began));
        }
    }

    @Override
    void destroy(Instance instance, SimulationRandom random) {
        writeInDestroyMethods(instance, random);
    }

    @Override
    void read(Instance reader, SimulationRandom random) {
        Cache cache = caches.get(reader);
        Optional<Change> missed = IntStream.range(0, ROWS)
                .filter(row -> cache.isOlder(row, rows.get(row).size()))
                .mapToObj(row ->
                        rows.get(row).subList(cache.valueOf(row), rows.get(row).size()))
                .flatMap(List::stream)
                .filter(change -> change.hasReturned || !change.writer.isRunning())
                .min(Comparator.comparing(change -> isOnItsWay(reader, change)));
        missed.or(() -> Optional.ofNullable(lastChange))
                .ifPresent(change -> audit.check(
                        "no instance serves a value from before a change",
                        missed.isEmpty(),
                        () -> reader + " at " + now() + " missed the change of " + change.writer + " at "
                                + change.began,
                        unless(
                                "the reader was not waited for, and the eviction is on its way",
                                () -> isOnItsWay(reader, change))));
        loadMissing(reader, cache, random);
    }

    private void loadMissing(Instance reader, Cache cache, SimulationRandom random) {
        SharedCache.Load<Object> load = cache.shared.beginLoad();
        List<Runnable> stores = IntStream.range(0, ROWS)
                .filter(row -> cache.valueOf(row) == ABSENT && !cache.misses.containsKey(row))
                .<Runnable>mapToObj(row -> {
                    int value = rows.get(row).size();
                    return isByHand(row)
                            ? loadByHand(reader, row, value)
                            : () -> load.store(row, () -> cache.values.put(row, value));
                })
                .toList();
        if (!stores.isEmpty()) {
            reader.delay(random.nextInt(random.nextInt(4) == 0 ? 1_000 : 30))
                    .subscribe(loaded -> stores.forEach(Runnable::run), run::fail);
        }
    }

    private static boolean isByHand(int row) {
        return row % 3 == 0;
    }

    /** Misses, and returns the put. */
    private Runnable loadByHand(Instance reader, int row, int value) {
        Cache cache = caches.get(reader);
        cache.direct.get(row);
        cache.misses.put(row, now());
        return () -> {
            long began = cache.misses.remove(row);
            String before = cache.registry.evictionMark();
            cache.direct.put(row, value);
            audit.check(
                    "a put that answers a miss evicts nothing",
                    cache.registry.evictionMark().equals(before),
                    () -> reader + " at " + now() + " after its miss at " + began,
                    unless("the load took over a minute", () -> now() - began >= 60_000));
        };
    }

    /** A writer sends the eviction or a gap. If it ends out of reach, the reader clears at its death and the next join. */
    private boolean isOnItsWay(Instance reader, Change change) {
        Instance writer = change.writer;
        if (reader.equals(writer)
                || change.awaited.contains(reader)
                || caches.get(reader).deaths.getOrDefault(writer.origin, -1L) > change.began
                || timeline.hasReached(writer, reader, change.began)) {
            return false;
        }
        long recently = now() - Timeline.TRANSFER;
        if (writer.isRunning()
                || (!writer.wasKilled && timeline.wereConnected(writer, reader, change.began, writer.exitedAt))) {
            return recently < Math.max(change.began, reader.readyAt)
                    || !timeline.wereConnected(writer, reader, recently, now());
        }
        boolean hasCleared = !change.estranged.contains(reader)
                || timeline.instances.stream()
                        .anyMatch(next ->
                                next.startedAt > writer.exitedAt && timeline.hasReached(next, reader, recently));
        return !hasCleared || now() < writer.exitedAt + REMOVAL || !timeline.isHealthy(reader, recently);
    }

    /** No later traffic may be needed to reveal a lost eviction. */
    @Override
    void verify() {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "audit");
        timeline.servingSince(now()).forEach(reader -> read(reader, random));
    }
}
