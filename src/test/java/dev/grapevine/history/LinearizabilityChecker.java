package dev.grapevine.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the calls on one register can be put in an order that respects real time and explains every result
 * (Herlihy and Wing 1990). Calls that end and start at the same time count as concurrent.
 *
 * <p>It follows the history, and orders a call only when its end forces it to (Lowe, "Testing for linearizability",
 * 2017). Of two orders that differ only in the calls of unknown outcome that they have used, it drops the one that has
 * used more. The cost is still exponential in the number of concurrent writes.
 */
public final class LinearizabilityChecker<V> {

    private static final int MAX_ORDERS = 1_000_000;

    /** A value, and the running calls of known outcome that have taken effect. */
    private record State<V>(@Nullable V value, BitSet applied) {}

    private record Order<V>(State<V> state, BitSet usedUnknowns) {}

    private final List<RegisterCall<V>> calls;
    private final BitSet running = new BitSet();
    private List<Order<V>> orders;

    private LinearizabilityChecker(@Nullable V initial, Collection<RegisterCall<V>> history) {
        calls = history.stream()
                .sorted(Comparator.comparingLong(RegisterCall::start))
                .toList();
        orders = List.of(new Order<>(new State<>(initial, new BitSet()), new BitSet()));
    }

    /** Returns the first call that no order explains, or nothing if the history is linearizable. */
    public static <V> Optional<RegisterCall<V>> findViolation(
            @Nullable V initial, Collection<RegisterCall<V>> history) {
        return new LinearizabilityChecker<>(initial, history).findViolation();
    }

    private Optional<RegisterCall<V>> findViolation() {
        List<Integer> byEnd = Stream.iterate(0, call -> call + 1)
                .limit(calls.size())
                .filter(call -> !isUnknown(call))
                .sorted(Comparator.comparingLong(call -> calls.get(call).end()))
                .toList();
        int started = 0;
        for (int ending : byEnd) {
            while (started < calls.size()
                    && calls.get(started).start() <= calls.get(ending).end()) {
                running.set(started++);
            }
            orders = ordersWith(ending);
            running.clear(ending);
            if (orders.isEmpty()) {
                return Optional.of(calls.get(ending));
            }
        }
        return Optional.empty();
    }

    /** Extends each order by running calls, in every possible way, until it includes the one that ends. */
    private List<Order<V>> ordersWith(int ending) {
        Frontier<V> visited = new Frontier<>();
        Frontier<V> complete = new Frontier<>();
        Deque<Order<V>> open = new ArrayDeque<>(orders);
        while (!open.isEmpty()) {
            Order<V> order = withReads(open.poll());
            if (order.state.applied.get(ending)) {
                State<V> state = new State<>(order.state.value, flipped(order.state.applied, ending));
                complete.add(new Order<>(state, order.usedUnknowns));
            } else if (visited.add(order)) {
                running.stream()
                        .filter(call -> calls.get(call).writes() && canFollow(order, call))
                        .forEach(call -> open.add(extend(order, call)));
            }
            if (open.size() > MAX_ORDERS) {
                throw new IllegalStateException("Too many writes are concurrent with " + calls.get(ending));
            }
        }
        return complete.orders();
    }

    /** A read changes nothing, so the earliest moment that explains it is as good as any. */
    private Order<V> withReads(Order<V> order) {
        Order<V> extended = order;
        for (int call = running.nextSetBit(0); call >= 0; call = running.nextSetBit(call + 1)) {
            if (!calls.get(call).writes() && !isUnknown(call) && canFollow(extended, call)) {
                extended = extend(extended, call);
            }
        }
        return extended;
    }

    private boolean canFollow(Order<V> order, int call) {
        return !order.state.applied.get(call)
                && !order.usedUnknowns.get(call)
                && calls.get(call).explains().test(order.state.value);
    }

    private Order<V> extend(Order<V> order, int call) {
        V value = calls.get(call).writes() ? calls.get(call).written() : order.state.value;
        return isUnknown(call)
                ? new Order<>(new State<>(value, order.state.applied), flipped(order.usedUnknowns, call))
                : new Order<>(new State<>(value, flipped(order.state.applied, call)), order.usedUnknowns);
    }

    private boolean isUnknown(int call) {
        return calls.get(call).end() == RegisterCall.UNKNOWN;
    }

    private static BitSet flipped(BitSet calls, int call) {
        BitSet copy = (BitSet) calls.clone();
        copy.flip(call);
        return copy;
    }

    /** For each state, the minimal sets of unknown calls that lead to it. */
    private static final class Frontier<V> {

        private final Map<State<V>, List<BitSet>> used = new LinkedHashMap<>();

        boolean add(Order<V> order) {
            List<BitSet> known = used.computeIfAbsent(order.state, first -> new ArrayList<>());
            if (known.stream().anyMatch(other -> isSubset(other, order.usedUnknowns))) {
                return false;
            }
            known.removeIf(other -> isSubset(order.usedUnknowns, other));
            return known.add(order.usedUnknowns);
        }

        List<Order<V>> orders() {
            return used.entrySet().stream()
                    .flatMap(entry -> entry.getValue().stream().map(unknowns -> new Order<>(entry.getKey(), unknowns)))
                    .toList();
        }

        private static boolean isSubset(BitSet part, BitSet whole) {
            return part.stream().allMatch(whole::get);
        }
    }
}
