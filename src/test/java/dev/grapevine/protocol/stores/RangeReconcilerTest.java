package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.SELF;
import static dev.grapevine.protocol.stores.Fixture.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One state is made out of another by comparing ranges of keys. */
@Tag("ci")
class RangeReconcilerTest {

    @Test
    void whateverTwoStatesHoldTheResultIsThatOfThePeer() {
        int seeds = TestScale.seeds(300);
        for (long seed = 0; seed < seeds; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int size = 1 << random.nextInt(15);
            ComparedStates states = new ComparedStates(random);
            for (int i = random.nextInt(size); i >= 0; i--) {
                Bytes key = key(random, size);
                states.put(states.here, SELF, key);
                if (random.nextInt(100) > 0) {
                    states.copy(key);
                }
            }
            change(states, states.here, random, size);
            change(states, states.there, random, size);
            DotMap.Snapshot fetched = states.fetch();
            assertThat(fetched).as("seed %d", seed).isNotNull();
            assertThat(content(fetched.entries())).as("seed %d", seed).isEqualTo(content(states.there.entries()));
            assertThat(fetched.context()).isEqualTo(states.there.snapshot().context());
        }
    }

    @Test
    @Tag("full")
    void aThousandScatteredDifferencesCostLessThanAMegabyteAndEightRoundTrips() {
        ComparedStates states = ComparedStates.equal(200_000, new SplittableRandom(5));
        states.differ(1000);
        DotMap.Snapshot fetched = states.fetch();
        assertThat(fetched).isNotNull();
        assertThat(fetched.entries().sum()).isEqualTo(states.there.entries().sum());
        assertThat(states.bytes).isLessThan(300_000);
        assertThat(states.roundTrips)
                .as("and one more for the question to which the state is offered")
                .isLessThanOrEqualTo(7);
    }

    private static Map<Bytes, List<Sibling>> content(SortedTree<Siblings> entries) {
        Map<Bytes, List<Sibling>> content = new TreeMap<>();
        entries.iterator(null)
                .forEachRemaining(
                        entry -> content.put(entry.getKey(), entry.getValue().all()));
        return content;
    }

    private static void change(ComparedStates states, DotMap map, SplittableRandom random, int size) {
        int keys = map.entries().size();
        if (random.nextInt(4) == 0 && keys > 0) {
            int from = random.nextInt(keys);
            for (int i = random.nextInt(keys - from); i >= 0; i--) { // a whole region is gone
                states.remove(map, map.entries().at(from).getKey());
            }
        }
        for (int i = random.nextInt(1 + size / (1 << random.nextInt(8))); i > 0; i--) {
            Bytes key = key(random, size);
            switch (random.nextInt(4)) {
                case 0 -> states.remove(map, key);
                case 1 -> states.put(map, member(9), key, List.of()); // concurrent with what is there
                default -> states.put(map, PEER, key);
            }
        }
    }

    private static Bytes key(SplittableRandom random, int size) {
        int number = random.nextInt(size);
        return Bytes.utf8((number % 3 == 0 ? "a rather long beginning that many keys share/" : "") + number);
    }
}
