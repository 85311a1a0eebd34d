package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Records what the members of a {@link LifecycleScenario} acknowledged, and audits it at the witness. A promise is
 * waived only if its member exited without an opportunity to pass it on.
 */
@NullMarked
final class LifecycleLedger {

    private record Promise(int member, Duration time, String invariant, String item, BooleanSupplier isKept) {}

    private static final int WITNESS = 0;
    private static final int ENTRIES = 200;

    /** The time that a member gets to send something over a healthy link. */
    private static final Duration TRANSFER = Duration.ofSeconds(1);

    /** The time that a member gets to notice a heal. */
    private static final Duration REDIAL = Duration.ofSeconds(5);

    final Set<String> received = new HashSet<>();
    final Set<String> done = new HashSet<>();
    final LeaseChecker leases = new LeaseChecker(detail -> violated("a lease has one holder", detail));

    private final SimulatedCluster cluster;
    private final OverlayMode mode;
    private final List<Gap<String>> gaps = new ArrayList<>();
    private final List<Promise> promises = new ArrayList<>();
    private final Map<String, String> violations = new TreeMap<>();
    private final Map<Integer, Duration> failedAt = new HashMap<>();
    private final Map<Integer, Duration> recoveredAt = new HashMap<>();
    private boolean hasSecondFounder;

    LifecycleLedger(SimulatedCluster cluster, OverlayMode mode) {
        this.mode = mode;
        this.cluster = cluster;
        cluster.node(WITNESS).topic("orders", Codecs.utf8()).deliveries().subscribe(this::record, cluster::broken);
    }

    private void record(Delivery<String> delivery) {
        if (delivery instanceof Message<String> message) {
            received.add(message.value());
        } else if (delivery instanceof Gap<String> gap) {
            gaps.add(gap);
        }
    }

    /** Only its publisher retains a message from before a switch of modes, and it is not asked once it has left. */
    boolean isGapAfterSwitch(int member, long sequence) {
        return mode == OverlayMode.CROSSING
                && wasSeparated(member)
                && !cluster.isRunning(member)
                && gaps.stream()
                        .anyMatch(gap -> gap.publisher().equals(cluster.origin(member))
                                && gap.from() <= sequence
                                && sequence <= gap.to());
    }

    ReplicatedMap<String, String> catalog(int member) {
        return cluster.node(member).map("catalog", Codecs.utf8());
    }

    ReplicatedMap<String, String> accounts(int member) {
        return cluster.node(member).map("accounts", Codecs.utf8());
    }

    Mono<Void> fill() {
        Map<String, String> accounts = new TreeMap<>();
        for (int member = 1; member < mode.members(3); member++) {
            accounts.put("token " + member, "valid");
            accounts.put("balance " + member, "100");
        }
        return catalog(WITNESS)
                .putAll(Flux.range(0, ENTRIES).map(i -> Map.entry("item " + i, "x".repeat(700))))
                .then(accounts(WITNESS).putAll(accounts));
    }

    void failed(int member) {
        failedAt.putIfAbsent(member, cluster.time());
        // The last frames of a member that has just exited may still be in flight.
        IntStream.range(0, cluster.size())
                .filter(other -> !cluster.isRunning(other) && (other == member || member == WITNESS))
                .forEach(other -> waiveSince(other, cluster.time()));
    }

    void recovered(int member) {
        recoveredAt.put(member, cluster.time());
    }

    boolean isFaulty(int member) {
        return failedAt.containsKey(member) && !recoveredAt.containsKey(member);
    }

    /** Returns whether a fault has ever separated the member from the witness. */
    boolean wasSeparated(int member) {
        return failedAt.containsKey(member) || failedAt.containsKey(WITNESS);
    }

    void promise(int member, String invariant, String item, BooleanSupplier isKept) {
        if (cluster.isRunning(member)) {
            promises.add(new Promise(member, cluster.time(), invariant, item, isKept));
        }
    }

    /** Waives what a killed member had no time to send. */
    void killed(int member) {
        waiveIfSeparated(member, cluster.time().minus(REDIAL));
        waiveSince(member, cluster.time());
        failed(member);
    }

    /** Waives what a stopped member could not send, because a fault lasted until its exit or nearly its deadline. */
    void stopped(int member, Duration deadline) {
        waiveIfSeparated(member, deadline.minus(REDIAL));
    }

    private void waiveIfSeparated(int member, Duration latestRecovery) {
        for (int end : List.of(member, WITNESS)) {
            Duration failed = failedAt.get(end);
            Duration recovered = recoveredAt.get(end);
            if (failed != null && (recovered == null || recovered.compareTo(latestRecovery) > 0)) {
                waiveSince(member, failed);
            }
        }
    }

    private void waiveSince(int member, Duration fault) {
        promises.removeIf(promise ->
                promise.member == member && promise.time.plus(TRANSFER).compareTo(fault) > 0);
    }

    /** A member that can reach nobody must assume that it is the first, and is then a complete source for others. */
    void ready(int member, boolean hasMetPeer) {
        hasSecondFounder |= !hasMetPeer && wasSeparated(member);
        if (member != WITNESS && isComplete(member) && catalog(member).size() < ENTRIES) {
            violated(
                    "COMPLETE implies the data",
                    "node " + member + " has " + catalog(member).size() + " entries");
        }
    }

    boolean hasSecondFounder() {
        return hasSecondFounder;
    }

    private boolean isComplete(int member) {
        return !hasSecondFounder && cluster.node(member).initialSync().stage() == InitialSync.Stage.COMPLETE;
    }

    /** Returns whether the member has the initial data, or nothing has kept it from fetching them. */
    boolean couldSync(int member) {
        return !wasSeparated(member) || (isComplete(member) && catalog(member).size() == ENTRIES);
    }

    void audit() {
        if (!cluster.isRunning(WITNESS)) {
            return;
        }
        int rounds = 0;
        do {
            cluster.advance(Duration.ofSeconds(5));
        } while (++rounds < 36 && !promises.stream().allMatch(promise -> promise.isKept.getAsBoolean()));
        promises.stream()
                .filter(promise -> !promise.isKept.getAsBoolean())
                .forEach(promise -> violated(promise.invariant, promise.item + ", accepted at " + promise.time));
    }

    void violated(String invariant, String detail) {
        violations.putIfAbsent(invariant, detail);
    }

    /** Returns the first violation of each invariant. */
    Map<String, String> violations() {
        return violations;
    }
}
