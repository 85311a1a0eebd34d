package dev.grapevine.simulation;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Instances replaced one after the other, as an orchestrator does it: the next old one is stopped in good order as soon as the
 * new one is ready, each at an address of its own, while all of them write. Cores alone, on a seeded network.
 */
final class RollingRestart {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final SimulationContext context;
    private final SimulationRandom chance;
    private final NodeSettings settings;
    private final List<CoreNode> running = new ArrayList<>();
    private final Set<CoreNode> ready = new HashSet<>();
    private final Set<CoreNode> left = new HashSet<>();
    private final Map<CoreNode, Long> handedOver = new LinkedHashMap<>();

    /** Every write that somebody has applied, with those who have and still run. */
    private final Map<String, Set<CoreNode>> applied = new LinkedHashMap<>();

    private int written;
    private int lost;

    RollingRestart(long seed, int members, NodeSettings settings, String replay) {
        this.context = new SimulationContext(seed, replay, LinkLimits.DEFAULT, FrameCarrier.BY_REFERENCE);
        this.chance = SimulationRandom.derive(seed, "rolling restart");
        this.settings = settings;
        for (int i = 0; i < members; i++) {
            start();
        }
        await("the first members are ready", () -> ready.size() == members);
        write();
    }

    SimulationContext context() {
        return context;
    }

    /** How many writes went with members that crashed. */
    int lost() {
        return lost;
    }

    int written() {
        return written;
    }

    private CoreNode start() {
        List<Address> seeds =
                running.stream().map(node -> node.host().address()).toList();
        CoreNode node = new CoreNode(
                context,
                context.addHost(),
                "member " + context.network().hosts().size(),
                settings,
                this::told);
        running.add(node);
        node.start(seeds);
        return node;
    }

    private void told(CoreNode node, Effect effect) {
        if (effect instanceof Effect.StoreChanged changed) {
            changed.changes().stream()
                    .filter(change -> change.value() != null)
                    .forEach(change -> applied(node, change.key()));
        } else if (effect instanceof Effect.StateMerged filled) {
            filled.entries().changesSince(filled.before()).forEachRemaining(change -> applied(node, change.key()));
        } else if (effect instanceof Effect.FillingChanged changed
                && changed.filling().isReady()) {
            ready.add(node);
        } else if (effect instanceof Effect.LeaveConfirmed) {
            left.add(node);
        } else if (effect instanceof Effect.HandedOver over) {
            handedOver.put(node, over.left());
        }
    }

    private void applied(CoreNode node, Bytes key) {
        applied.computeIfAbsent(key.utf8(), added -> new HashSet<>()).add(node);
    }

    /** A member writes a key of its own every now and then, for ever. */
    private void write() {
        CoreNode node = running.get(chance.nextInt(running.size()));
        Bytes key = Bytes.utf8("key " + written++);
        node.host().thread().schedule(() -> node.step(new Input.Write("store", key, key)));
        long pause = Duration.ofMillis(1 + chance.nextLong(40)).toNanos();
        context.scheduler().schedule(this::write, pause, TimeUnit.NANOSECONDS);
    }

    /** One member comes, and when it is ready some go that are older, at the same time. */
    void replace(int count) {
        CoreNode successor = start();
        await(successor.life() + " is ready", () -> ready.contains(successor));
        leave(List.copyOf(running.subList(0, count)));
        for (int i = 1; i < count; i++) {
            start();
        }
    }

    /** A member comes that writes once and goes at once, whether or not it has found anybody yet. */
    void passBy() {
        CoreNode guest = start();
        Bytes key = Bytes.utf8("guest " + written++);
        guest.host().thread().schedule(() -> guest.step(new Input.Write("store", key, key)));
        leave(List.of(guest));
    }

    private void leave(List<CoreNode> leaving) {
        running.removeAll(leaving);
        leaving.forEach(node -> node.host().thread().schedule(() -> node.step(new Input.Leave())));
        for (CoreNode node : leaving) {
            await(node.life() + " has left", () -> left.contains(node));
            node.host().thread().schedule(() -> node.step(new Input.HandOver(Long.MAX_VALUE)));
            await(node.life() + " has handed over", () -> handedOver.containsKey(node));
            if (handedOver.get(node) > 0) {
                throw context.failure(node.life() + " left " + handedOver.get(node) + " operations behind");
            }
            end(node);
        }
    }

    /** A member's process is killed: what only it had is lost, and nothing else. */
    void crashOne() {
        CoreNode victim = running.remove(chance.nextInt(running.size()));
        end(victim);
        int before = applied.size();
        applied.values().removeIf(Set::isEmpty);
        lost += before - applied.size();
        start();
    }

    private void end(CoreNode node) {
        context.network().crash(node.host());
        node.endLife();
        applied.values().forEach(holders -> holders.remove(node));
    }

    /** Every member holds every write that a survivor had applied. */
    void converge() {
        Set<String> expected = Set.copyOf(applied.keySet());
        await("all hold all " + expected.size() + " writes", () -> running.stream()
                .allMatch(node -> keys(node).containsAll(expected)));
    }

    private static Set<String> keys(CoreNode node) {
        Set<String> keys = new HashSet<>();
        node.core().forEachEntry("store", (key, value) -> keys.add(key.utf8()));
        return keys;
    }

    private void await(String what, java.util.function.BooleanSupplier condition) {
        if (!context.runUntil(condition, PATIENCE)) {
            TreeSet<String> missing = new TreeSet<>(applied.keySet());
            running.forEach(node -> missing.removeAll(keys(node)));
            throw context.failure("not within " + PATIENCE + ": " + what + "; held by nobody: " + missing);
        }
    }
}
