package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.ReplicatedSet;
import dev.grapevine.simulation.StoredEntry.DataType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Records which step of each entry each disk must hold, and compares that with what members read. */
final class DurabilityChecker {

    /** Covers the default clock skew, and the time until a write is applied. */
    private static final Duration EXPIRY_TOLERANCE = Duration.ofMillis(1100);

    private final SimulatedCluster cluster;
    private final Map<StoredEntry, History> histories = new LinkedHashMap<>();
    private final List<StoredEntry> entries = new ArrayList<>();
    private final OpenStores[] stores;
    private int restored;

    private static final class History {
        final int[] onDisk;
        final Duration earliestExpiry;
        final Duration latestExpiry;
        int issued;

        History(int members, Duration earliestExpiry, Duration latestExpiry) {
            this.onDisk = new int[members];
            this.earliestExpiry = earliestExpiry;
            this.latestExpiry = latestExpiry;
        }

        int onAnyDisk() {
            return Arrays.stream(onDisk).max().orElseThrow();
        }
    }

    DurabilityChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.stores = new OpenStores[cluster.size()];
        cluster.onStart((member, node) -> stores[member] = new OpenStores(node));
    }

    List<StoredEntry> entries() {
        return entries;
    }

    int lastIssued(StoredEntry entry) {
        return histories.get(entry).issued;
    }

    /** Returns how many writes and removals were required of a restarted member. */
    int restored() {
        return restored;
    }

    void issued(StoredEntry entry, int step, int writer) {
        if (step == 1) {
            Duration expiry = cluster.time().plus(entry.timeToLive());
            Duration earliest = expiry.plus(clockOffset(writer)).minus(EXPIRY_TOLERANCE);
            histories.put(entry, new History(cluster.size(), earliest, expiry.plus(EXPIRY_TOLERANCE)));
            entries.add(entry);
        }
        histories.get(entry).issued = step;
    }

    void stored(StoredEntry entry, int step, int member) {
        int[] onDisk = histories.get(entry).onDisk;
        onDisk[member] = Math.max(onDisk[member], step);
    }

    /** Expects nothing more of a disk that was wiped, restored or damaged. */
    void forgetDisk(int member) {
        histories.values().forEach(history -> history.onDisk[member] = 0);
    }

    /** Checks a member that has bound, before any peer can have filled in what its disk lost. */
    void checkLoaded(int member) {
        histories.forEach((entry, history) -> {
            restored += Integer.signum(history.onDisk[member]);
            String violation = violation(entry, member, history.onDisk[member]);
            if (violation != null) {
                cluster.report("after the load, " + violation);
            }
        });
        checkNoOtherKeys(member);
    }

    private void checkNoOtherKeys(int member) {
        ReplicatedMap<String, String> map = stores[member].open("MAP", node -> node.map("MAP", Codecs.utf8()));
        ReplicatedSet<String> set = stores[member].open("SET", node -> node.set("SET", Codecs.utf8()));
        checkKeys(member, DataType.MAP, map.snapshot().keySet());
        checkKeys(member, DataType.SET, set.snapshot());
    }

    private void checkKeys(int member, DataType type, Collection<String> keys) {
        TreeSet<String> others = new TreeSet<>(keys);
        entries.stream().filter(entry -> entry.type() == type).forEach(entry -> others.remove(entry.key()));
        if (!others.isEmpty()) {
            cluster.report("node " + member + " holds keys that nobody wrote: " + others);
        }
    }

    /** Describes why the members do not yet all hold the latest state of any disk, or returns null. */
    @Nullable String difference() {
        for (StoredEntry entry : entries) {
            int first = entry.read(stores[0]);
            for (int member = 0; member < cluster.size(); member++) {
                String violation = violation(entry, member, histories.get(entry).onAnyDisk());
                if (violation != null) {
                    return violation;
                }
                if (!mayHaveExpired(entry) && entry.read(stores[member]) != first) {
                    return "nodes 0 and " + member + " disagree on " + entry;
                }
            }
        }
        return null;
    }

    OpenStores stores(int member) {
        return stores[member];
    }

    /** Expects of all disks what the converged members hold. */
    void storedEverywhere() {
        histories.forEach((entry, history) -> {
            int step = entry.read(stores[0]);
            boolean removed = step == StoredEntry.ABSENT && history.onAnyDisk() > 0 && !mayHaveExpired(entry);
            Arrays.fill(history.onDisk, removed ? entry.removal() : step);
        });
        IntStream.range(0, cluster.size()).forEach(this::checkNoOtherKeys);
    }

    private @Nullable String violation(StoredEntry entry, int member, int required) {
        History history = histories.get(entry);
        int step = entry.read(stores[member]);
        String problem;
        if (step == StoredEntry.NEVER_WRITTEN || step > history.issued) {
            problem = "holds a value that nobody wrote";
        } else if (step == StoredEntry.ABSENT) {
            boolean explained = required == 0 || history.issued == entry.removal() || mayHaveExpired(entry);
            problem = explained ? null : "has lost write " + required;
        } else if (step < required) {
            problem = required == entry.removal() ? "has lost the removal" : "has lost write " + required;
        } else {
            boolean expired = cluster.time().plus(clockOffset(member)).compareTo(history.latestExpiry) > 0;
            problem = expired ? "holds an expired value" : null;
        }
        return problem == null
                ? null
                : "node " + member + " " + problem + " of " + entry + ": it reads step " + step + " of "
                        + history.issued + ", and the disks must hold " + Arrays.toString(history.onDisk);
    }

    /** Clocks are only ever behind, so no member expires an entry before the true time has reached its deadline. */
    private boolean mayHaveExpired(StoredEntry entry) {
        return cluster.time().compareTo(histories.get(entry).earliestExpiry) >= 0;
    }

    private Duration clockOffset(int member) {
        return Duration.ofMillis(cluster.context().network().hosts().get(member).clockMillis());
    }
}
