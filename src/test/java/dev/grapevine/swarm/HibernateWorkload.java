package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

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

    private static final int ROWS = 4;

    private record Commit(Instance writer, long began, long at) {}

    /** A row's value is its number of commits. */
    private final List<List<Commit>> rows =
            Stream.<List<Commit>>generate(ArrayList::new).limit(ROWS).toList();

    private final Map<Instance, SimulatedCache> caches = new HashMap<>();

    HibernateWorkload(SwarmRun run) {
        super(run);
    }

    @Override
    void start(Instance instance) {
        caches.put(instance, new SimulatedCache(instance.node, instance.scheduler, run.leaseExcess));
    }

    @Override
    Mono<?> write(Instance writer, SimulationRandom random) {
        int id = random.nextInt(ROWS);
        long began = now();
        Mono<?> database = Mono.fromRunnable(() -> {
                    rows.get(id).add(new Commit(writer, began, now()));
                    readEverywhere(random);
                })
                .then(writer.delay(random.nextInt(20)));
        Mono<?> commit = caches.get(writer).commit(id, database).cache();
        call(writer, "a commit", 400, commit);
        return commit;
    }

    @Override
    void read(Instance reader, SimulationRandom random) {
        for (int id = 0; id < ROWS; id++) {
            List<Commit> commits = rows.get(id);
            if (caches.get(reader).get(id) instanceof Integer value) {
                check(reader, commits.subList(value, commits.size()));
            } else {
                Runnable put = caches.get(reader).load(id, commits.size());
                reader.delay(random.nextInt(30)).subscribe(loaded -> put.run(), run::fail);
            }
        }
    }

    private void check(Instance reader, List<Commit> missed) {
        audit.check(
                PROMISE,
                missed.isEmpty(),
                () -> reader + " at " + now() + " missed " + missed,
                unless("the writer was cut off, and no member for the reader", () -> missed.stream()
                        .allMatch(commit -> reader.lacked(commit.writer, commit.began - 300)
                                && !timeline.isConnectedSince(commit.began))));
    }

    /** No lock may remain, and no lease be refused. */
    @Override
    void verify() {
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "audit");
        for (int round = 0; round < 30; round++) { // in partial-view mode, the first renewal dials
            readEverywhere(random);
            run.cluster.advance(Duration.ofMillis(50));
        }
        for (Instance reader : timeline.servingSince(now())) {
            audit.check(
                    "every row is cached again",
                    IntStream.range(0, ROWS).allMatch(id -> caches.get(reader).get(id) != null),
                    () -> reader + " at " + now(),
                    unless(
                            "a member was lost within its locks' time",
                            () -> timeline.hasLostMemberSince(now() - 45_000)),
                    unless(
                            "it had lost all others",
                            () -> reader.node.currentHealth().isolated()),
                    unless(
                            "it had no majority",
                            () -> plan.has(Feature.EXPECTED_MEMBERS)
                                    && !reader.node.currentQuorum().isMajority()));
        }
    }
}
