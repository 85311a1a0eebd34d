package dev.grapevine.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMapTest.Op;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class StateMergeTest {

    /** Operations of all replicas, this one's own included, are applied while the state of another is merged. */
    @Test
    void inStepsWithOperationsBetweenThemTheResultIsThatOfASingleJoinAndOfTheOperationsThemselves() {
        for (long seed = 0; seed < 3000; seed++) {
            String as = "seed " + seed;
            SplittableRandom random = new SplittableRandom(seed);
            List<Op> made = new ArrayList<>();
            List<DotMap> replicas = DotMapTest.history(random, made);
            DotMap map = random.nextInt(4) == 0 ? new DotMap() : replicas.get(0);
            DotMap.Snapshot received = replicas.get(1).snapshot();
            DotMap applied = new DotMap();
            DotMaps.join(applied, map.snapshot());

            StateMerge merge = map.merge(received);
            for (long own = 1; !merge.step(1 + random.nextInt(3)); own++) {
                for (int i = random.nextInt(4); i > 0; i--) {
                    Op heard = made.get(random.nextInt(made.size()));
                    if (heard.isReadyFor(map)) {
                        heard.applyTo(map);
                        heard.applyTo(applied);
                    }
                }
                Op op = DotMapTest.random(random, map, new Dot(DotMapTest.origin(9), own), 100);
                if (op != null) {
                    made.add(op);
                    op.applyTo(map);
                    op.applyTo(applied);
                } else {
                    own--;
                }
                assertThat(content(map)).as(as).isEqualTo(content(applied));
                assertThat(map.snapshot().context())
                        .as(as)
                        .isEqualTo(applied.snapshot().context());
            }
            SortedTree<Siblings> before = merge.complete();

            assertThat(before.sum()).as(as).isEqualTo(applied.entries().sum());
            DotMaps.join(applied, received);
            assertEqual(as, map, applied);
            assertEqual(as, map, byOperations(made, map));
            assertThat(map.entries().sum()).as(as).isEqualTo(sumOfEntries(map));
        }
    }

    @Test
    void whoHasAppliedNothingTakesTheStateAsItIs() {
        DotMap.Snapshot state = filled(1, 0, 10_000).snapshot();
        DotMap map = new DotMap();
        StateMerge merge = map.merge(state);
        assertThat(merge.step(1)).isTrue();
        assertThat(merge.complete().size()).isZero();
        assertThat(map.entries().root()).isSameAs(state.entries().root());
        assertThat(map.snapshot().context()).isEqualTo(state.context());
    }

    @Test
    void aStepJoinsABoundedNumberOfKeysHoweverManyAreWrittenMeanwhile() {
        DotMap map = filled(1, 0, 5000);
        StateMerge merge = map.merge(filled(2, 3000, 5000).snapshot());
        int steps = 1;
        for (int own = 1; !merge.step(100); own++) {
            write(map, 3, own, own);
            steps++;
        }
        assertThat(steps).isBetween(100, 110);
        merge.complete();
        assertThat(map.entries().size()).isEqualTo(8000);
    }

    @Test
    void whatAMergeDoesNotChangeIsSharedWithTheStateBefore() {
        DotMap map = filled(1, 0, 100_000);
        DotMap other = new DotMap();
        DotMaps.join(other, map.snapshot());
        write(other, 2, 1, 50_000);
        StateMerge merge = map.merge(other.snapshot());
        while (!merge.step(1000)) {}
        TreeDiffIterator<Siblings> changes =
                new TreeDiffIterator<>(merge.complete().root(), map.entries().root());
        assertThat(changes).toIterable().hasSize(1);
        assertThat(changes.visited()).isLessThan(60);
    }

    @Test
    void anAbandonedMergeLeavesTheMapAsItIsAndMakesRoomForAnother() {
        DotMap map = filled(1, 0, 100);
        DotMap.Snapshot state = filled(2, 0, 100).snapshot();
        StateMerge merge = map.merge(state);
        assertThat(merge.step(10)).isFalse();
        assertThatThrownBy(merge::complete).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> map.merge(state)).isInstanceOf(IllegalStateException.class);
        merge.abandon();
        assertThat(map.snapshot().context())
                .isEqualTo(filled(1, 0, 100).snapshot().context());
        assertThat(DotMaps.join(map, state)).hasSize(100);
    }

    private static DotMap filled(int writer, int from, int count) {
        DotMap map = new DotMap();
        for (int i = 0; i < count; i++) {
            write(map, writer, i + 1, from + i);
        }
        return map;
    }

    private static void write(DotMap map, int writer, long counter, int key) {
        Dot dot = new Dot(DotMapTest.origin(writer), counter);
        Bytes name = Bytes.utf8(String.format("%06d", key));
        map.apply(name, dot, new Sibling(dot, new HybridTimestamp(writer, 0), Bytes.EMPTY), List.of());
    }

    private static void assertEqual(String as, DotMap one, DotMap other) {
        assertThat(one.snapshot().context()).as(as).isEqualTo(other.snapshot().context());
        assertThat(content(one)).as(as).isEqualTo(content(other));
        assertThat(one.entries().sum()).as(as).isEqualTo(other.entries().sum());
    }

    private static DotMap byOperations(List<Op> made, DotMap like) {
        DotMap map = new DotMap();
        boolean more = true;
        while (more) {
            more = false;
            for (Op op : made) {
                if (like.context().contains(op.dot()) && op.isReadyFor(map)) {
                    op.applyTo(map);
                    more = true;
                }
            }
        }
        return map;
    }

    private static TreeMap<Bytes, List<Sibling>> content(DotMap map) {
        TreeMap<Bytes, List<Sibling>> content = new TreeMap<>();
        map.entries()
                .iterator(null)
                .forEachRemaining(
                        entry -> content.put(entry.getKey(), entry.getValue().all()));
        return content;
    }

    private static long sumOfEntries(DotMap map) {
        long sum = 0;
        for (Iterator<Map.Entry<Bytes, Siblings>> all = map.entries().iterator(null); all.hasNext(); ) {
            Map.Entry<Bytes, Siblings> entry = all.next();
            sum += ContentHash.of(entry.getKey(), entry.getValue());
        }
        return sum;
    }
}
