package dev.grapevine.samples.basics;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Gossip at work: members join, a partition splits them, their replicas diverge, and anti-entropy repairs them.
 *
 * <p>The nodes run on the simulator, which can cut the network and needs no real time for timeouts. A node on sockets
 * has the same streams as those in {@link #watch}.
 */
public final class Gossip {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(1).start();
    private final Map<Origin, String> names = new HashMap<>(); // the simulation has only one thread

    public static void main(String[] args) {
        new Gossip().run();
    }

    private void run() {
        System.out.println("Three nodes on the network simulator, in virtual time, as node-0 and node-2 see them.");
        watch(cluster.node(0));
        watch(cluster.node(2));

        step("The members join, and node-0 writes");
        cluster.awaitMembership(LIMIT);
        write(0, "colour", "blue");

        step("A simulated partition cuts off node-2");
        cluster.partition(Set.of(0, 1), Set.of(2));
        cluster.advance(Duration.ofSeconds(30));

        step("Both sides keep writing");
        write(0, "colour", "green");
        write(0, "search", "on");
        write(2, "colour", "red");
        printReplicas();

        step("The network heals: the replicas are compared and repaired, and the latest write of a key wins");
        cluster.heal();
        cluster.advance(Duration.ofSeconds(10));
        printReplicas();
    }

    private void watch(Grapevine node) {
        node.membership()
                .doOnNext(event ->
                        names.put(event.member().origin(), event.member().name()))
                .subscribe(event -> print(node, "membership()", event.member().name() + " " + event.type()));

        flags(node)
                .changes()
                .map(change -> change.key() + " = " + change.value() + ", written by " + names.get(change.writer()))
                .subscribe(text -> print(node, "changes()", text));

        // Anti-entropy compares replicas all the time. Print only what changes: a difference, and then its end.
        node.comparisons()
                .groupBy(Comparison::peer)
                .flatMap(withPeer -> withPeer.skipWhile(Gossip::isEqual).distinctUntilChanged(Gossip::isEqual))
                .subscribe(comparison -> print(node, "comparisons()", describe(comparison)));
    }

    private static boolean isEqual(Comparison comparison) {
        return comparison.missingHere() == 0 && comparison.missingThere() == 0;
    }

    private String describe(Comparison comparison) {
        return "writes missing here: %s, at %s: %s"
                .formatted(comparison.missingHere(), names.get(comparison.peer()), comparison.missingThere());
    }

    private static ReplicatedMap<String, String> flags(Grapevine node) {
        return node.map("flags", Codecs.utf8());
    }

    private void write(int index, String key, String value) {
        cluster.await(flags(cluster.node(index)).put(key, value), LIMIT); // block() in virtual time
        cluster.advance(Duration.ofSeconds(1));
    }

    private void printReplicas() {
        for (int index = 0; index < cluster.size(); index++) {
            Grapevine node = cluster.node(index);
            print(node, "snapshot()", flags(node).snapshot().toString());
        }
    }

    private static void step(String title) {
        System.out.printf("%n%s%n", title);
    }

    private void print(Grapevine node, String source, String text) {
        double seconds = cluster.time().toMillis() / 1000.0;
        System.out.printf(
                Locale.ROOT, "%7.3f s  %s  %-13s  %s%n", seconds, node.self().name(), source, text);
    }
}
