package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.AtomicKeyHistory.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * All instances make all calls on three keys of atomic maps, often at the same moment. One key is never removed. The
 * other two change every few seconds, are then removed or expire, and come back at about the time of their purge.
 */
@NullMarked
final class AtomicMapWorkload extends Workload {

    private static final String TOKENS = "one-time-tokens";

    /** A key with a map of its own, where the reads of a stale member rarely queue behind its other calls. */
    static final String COUNTER = "order-number";

    private static final long TURN = 5_000;
    private static final int TURNS = 5;

    /** With the silence before it, about a minute. */
    private static final Duration PURGE = Duration.ofSeconds(50);

    /** What that minute leaves after a time to live, its sweep and the purge. */
    private static final long PURGE_MARGIN = 10_000;

    final List<Version> versions = new ArrayList<>();

    private final List<AtomicKeyHistory> histories = new ArrayList<>();
    private final Map<String, AtomicKeyHistory> current = new HashMap<>();
    private final Map<Instance, AtomicKeyHistory> lastUsed = new HashMap<>();
    private long turn;

    AtomicMapWorkload(SwarmRun run) {
        super(run, Column.WRITES);
    }

    @Override
    void start(Instance instance) {
        // A member sweeps only the maps that it has opened.
        List.of(TOKENS, COUNTER).forEach(name -> instance.node.atomicMap(name, Codecs.utf8()));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        if (turn != now() / TURN % TURNS) {
            new AtomicCaller(this, instance, history("token-" + turn), random).remove();
            turn = now() / TURN % TURNS;
        }
        // An instance that was paused or cut off returns to a key that the others may have purged.
        AtomicKeyHistory history = random.nextInt(4) == 0 && lastUsed.containsKey(instance)
                ? lastUsed.get(instance)
                : history(List.of(COUNTER, "token-" + turn, "code-" + turn).get(random.nextInt(3)));
        new AtomicCaller(this, instance, history, random).callAny();
        for (int rivals = random.nextInt(4) == 0 ? 4 : 0; rivals > 0; rivals--) {
            callAnywhere(random.nextLong(12), history, random, AtomicCaller::callAny);
        }
    }

    /** Follows a change of the counter with a read, which may reach a member that lags. */
    void succeeded(Instance caller, AtomicKeyHistory history, boolean hasWritten, SimulationRandom random) {
        lastUsed.put(caller, history);
        if (hasWritten && history.map.equals(COUNTER)) {
            callAnywhere(1, history, random, AtomicCaller::get);
        }
    }

    private void callAnywhere(
            long delay, AtomicKeyHistory history, SimulationRandom random, Consumer<AtomicCaller> action) {
        List<Instance> serving = timeline.servingSince(now());
        if (!serving.isEmpty()) {
            Instance instance = serving.get(random.nextInt(serving.size()));
            instance.delay(delay)
                    .filter(due -> instance.makesCalls)
                    .subscribe(due -> action.accept(new AtomicCaller(this, instance, history, random)), run::fail);
        }
    }

    /** Replaces a key for which the manual's exceptions to majorities have applied, once they no longer do. */
    private AtomicKeyHistory history(String role) {
        AtomicKeyHistory history = current.get(role);
        if (history == null || (isVoid(history) && !mayBeRefoundedSince(now()))) {
            history = new AtomicKeyHistory(
                    role.equals(COUNTER) ? COUNTER : TOKENS, role + "@" + now(), now(), role.startsWith("code"));
            histories.add(history);
            current.put(role, history);
        }
        return history;
    }

    /** Returns whether one of the exceptions may have affected a key. Its calls until then are still checked. */
    boolean isVoid(AtomicKeyHistory history) {
        return mayBeRefoundedSince(history.createdAt);
    }

    private boolean mayBeRefoundedSince(long since) {
        return run.voters.onDisk.mayBeRefoundedSince(since - Timeline.TRANSFER);
    }

    @Override
    void verify() {
        run.cluster.advance(PURGE);
        List<Instance> serving = timeline.servingSince(now());
        // Counts first, because a read also removes an expired value.
        List<Long> entries = serving.stream().map(AtomicMapWorkload::entries).toList();
        SimulationRandom random = SimulationRandom.derive(plan.seed(), "last reads");
        for (AtomicKeyHistory history : histories) {
            history.wasLastReadAbsent = false;
            callAnywhere(0, history, random, AtomicCaller::get);
        }
        run.cluster.advance(Duration.ofMillis(PROMPT));
        long stored = Collections.max(entries);
        audit.check(
                "removed and expired keys are purged",
                stored <= count(history -> !history.wasLastReadAbsent),
                () -> serving + " stored " + entries + " keys at " + now(),
                upTo("a wrong clock delayed an expiry", () -> stored <= count(this::mayBeStored)));
        for (AtomicKeyHistory history : histories) {
            Optional<String> violation = history.findViolation();
            audit.check("an atomic key is linearizable", violation.isEmpty(), violation::orElseThrow);
        }
    }

    private boolean mayBeStored(AtomicKeyHistory history) {
        return !history.wasLastReadAbsent
                || (history.expires && run.clocks.errorSince(history.createdAt) > PURGE_MARGIN);
    }

    private long count(Predicate<AtomicKeyHistory> condition) {
        return histories.stream().filter(condition).count();
    }

    private static long entries(Instance instance) {
        return instance.node.storeStats().stream()
                .filter(stats -> stats.name().equals(TOKENS) || stats.name().equals(COUNTER))
                .mapToLong(StoreStats::entries)
                .sum();
    }
}
