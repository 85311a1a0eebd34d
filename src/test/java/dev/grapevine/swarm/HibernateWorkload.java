package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.spring.hibernate.SimulatedCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** All instances cache and change the rows of one database. Every hit must be what the database holds at that moment. */
@NullMarked
final class HibernateWorkload extends ReadLeaseWorkload {

    static final String PROMISE = "a cache hit is the database's state";

    /** A few rows change often. The others change rarely, so that no later lock hides a missed commit. */
    private static final int ROWS = 64;

    private static final int HOT_ROWS = 3;

    /** How long after its exit from the cluster an instance of 0.9.0 may commit, and how long the old state may then be served. */
    private static final long LATE_COMMITS = 30_000;

    private record Commit(Instance writer, long began, long at) {}

    /** A row's value is its number of commits. */
    private final List<List<Commit>> rows =
            Stream.<List<Commit>>generate(ArrayList::new).limit(ROWS).toList();

    private final Map<Instance, SimulatedCache> caches = new HashMap<>();
    private int lastRow;

    HibernateWorkload(SwarmRun run) {
        super(run);
    }

    @Override
    void start(Instance instance) {
        caches.put(instance, new SimulatedCache(instance.node, instance.scheduler, run.leaseExcess));
    }

    @Override
    void write(Instance writer, SimulationRandom random) {
        int id = random.nextInt(random.nextBoolean() ? HOT_ROWS : ROWS);
        long began = now();
        Mono<?> database = Mono.fromRunnable(() -> {
                    run.offer(Fault.Aim.HOLDER, writer);
                    rows.get(id).add(new Commit(writer, began, now()));
                    lastRow = id;
                    readEverywhere(random);
                })
                .then(writer.delay(random.nextInt(20)));
        callLocal(writer, "a commit", 400, caches.get(writer).commit(id, database));
    }

    @Override
    void destroy(Instance instance, SimulationRandom random) {
        writeInDestroyMethods(instance, random);
    }

    @Override
    void read(Instance reader, SimulationRandom random) {
        SimulatedCache cache = caches.get(reader);
        List<Runnable> puts = new ArrayList<>();
        for (int id = 0; id < ROWS; id++) {
            List<Commit> commits = rows.get(id);
            if (!(cache.get(id) instanceof Integer value)) {
                puts.add(cache.load(id, commits.size()));
            } else if (value < commits.size() || id < HOT_ROWS || id == lastRow) {
                check(reader, commits, value);
            }
        }
        if (!puts.isEmpty()) {
            reader.delay(random.nextInt(30)).subscribe(loaded -> puts.forEach(Runnable::run), run::fail);
        }
        for (int index = 0; index < timeline.instances.size(); index++) {
            readLateRow(reader, timeline.instances.get(index), ROWS + index);
        }
    }

    /**
     * Each instance changes a row of its own after its links have closed, as one of 0.9.0 can, just after every load of
     * that row. Even a later joiner must evict it.
     */
    private void readLateRow(Instance reader, Instance writer, int id) {
        if (writer.isRunning() || writer.wasKilled) {
            return;
        }
        SimulatedCache cache = caches.get(reader);
        Object cached = cache.get(id);
        long lastCommit = writer.exitedAt + LATE_COMMITS - 5_000;
        long loadedAt = cached instanceof Long time ? time : Math.max(writer.exitedAt, reader.readyAt);
        if (cached == null && now() < lastCommit) {
            cache.load(id, now()).run();
        } else if (loadedAt < lastCommit
                && now() > Math.max(loadedAt, noticedBy(reader, writer)) + LATE_COMMITS + PROMPT) {
            audit.check(
                    "a commit after a stop is evicted within 30 s",
                    cached == null,
                    () -> reader + " at " + now() + " had a load of " + loadedAt + ", and " + writer + " stopped at "
                            + writer.exitedAt,
                    unless(
                            "the writer had been cut off for 30 s",
                            () -> loadedAt
                                    > Math.max(lastContact(reader, writer, writer.exitedAt), reader.readyAt)
                                            + LATE_COMMITS
                                            - PROMPT));
        }
    }

    /** A reader that does not see the link close must wait for a timeout. */
    private long noticedBy(Instance reader, Instance writer) {
        long stop = writer.exitedAt;
        return timeline.wereConnected(reader, writer, stop, stop + PROMPT) ? stop : stop + Timeline.RECOVERY;
    }

    /** Returns when the faults began that separate two instances at a time. A writer looks dead from then on. */
    private long lastContact(Instance reader, Instance writer, long time) {
        long onset = timeline.during(time, time)
                .filter(outage -> outage.separates(reader, writer))
                .mapToLong(Outage::onset)
                .reduce(time, Math::min);
        return onset < time ? lastContact(reader, writer, onset) : time;
    }

    private void check(Instance reader, List<Commit> commits, int value) {
        List<Commit> missed = commits.subList(value, commits.size());
        List<Commit> atStake = commits.subList(Math.max(0, Math.min(value, commits.size() - 1)), commits.size());
        audit.check(
                PROMISE,
                missed.isEmpty(),
                () -> reader + " at " + now() + " missed " + missed,
                unless(
                        "the writer was cut off and declared dead",
                        () -> !atStake.isEmpty() && atStake.stream().allMatch(commit -> isLost(commit, reader))));
    }

    /** A lease needs the consent of all members, so one that has lost neither the reader nor the writer refuses it. */
    private boolean isLost(Commit commit, Instance reader) {
        Instance writer = commit.writer;
        return mayHaveLost(reader, writer, commit.began)
                && mayCacheWithout(reader, writer, commit.began)
                && (mayAwaitDial(reader, writer, commit.began)
                        || !timeline.wereConnected(reader, writer, commit.began, commit.at))
                && !timeline.hasReached(writer, reader, Math.max(commit.at, now() - Timeline.TRANSFER))
                && timeline.servingSince(commit.began).stream()
                        .allMatch(other -> other.equals(writer)
                                || mayHaveLost(other, writer, commit.began)
                                || mayHaveLost(reader, other, commit.began));
    }

    /** An instance bypasses its cache in a minority, and when it has lost all others, unless they left or it is the only seed. */
    private boolean mayCacheWithout(Instance reader, Instance writer, long since) {
        long side = timeline.instances.stream()
                .filter(other ->
                        other.exitedAt >= since - ReadLease.LENGTH.toMillis() && mayHaveLost(other, writer, since))
                .count();
        if (!plan.isSelfSizing()) {
            return side > plan.members() / 2;
        }
        long opposing = running().stream()
                .filter(other -> run.voters.stays(other) && !mayHaveLost(other, writer, since))
                .count();
        if (side < opposing && !run.voters.inMemory.mayBeRefoundedSince(since)) {
            return false;
        }
        return side > 1 || writer.leftAt <= now() || (reader.host == 0 && SeedModel.hosts(plan) == 1);
    }

    /** No lock may remain, and no lease be refused. */
    @Override
    void verify() {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "audit");
        while (timeline.hasLostMemberSince(now() - 45_000)) { // until its locks have expired
            run.cluster.advance(Duration.ofSeconds(1));
        }
        for (int round = 0; round < 30; round++) { // in partial-view mode, the first renewal dials
            readEverywhere(random);
            run.cluster.advance(Duration.ofMillis(50));
        }
        for (Instance reader : timeline.servingSince(now())) {
            audit.check(
                    "every row is cached again",
                    IntStream.range(0, ROWS).allMatch(id -> caches.get(reader).get(id) != null),
                    () -> reader + " at " + now(),
                    unless("it had lost all others", () -> plan.members() == 1 && timeline.hasLostMemberSince(0)));
        }
    }
}
