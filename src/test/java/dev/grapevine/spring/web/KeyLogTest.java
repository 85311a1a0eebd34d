package dev.grapevine.spring.web;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.Seeds;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeyLogTest {

    @Test
    void findsTheEntriesOfAKeyWhileItGrowsAndShrinks() {
        Seeds.run("KeyLogTest", 20, seed -> {
            SplittableRandom random = new SplittableRandom(seed);
            KeyLog log = new KeyLog();
            TreeMap<Long, String> expected = new TreeMap<>();
            long oldest = 0;
            for (long index = 0; index < 2_000; index++) {
                if (random.nextInt(10) > 0) { // the others have no key
                    expected.put(index, name(random));
                    log.add(expected.get(index), index);
                }
                for (int removals = random.nextInt(index / 250 % 2 == 0 ? 2 : 6);
                        removals > 0 && oldest <= index;
                        removals--) {
                    assertThat(log.remove(oldest)).isEqualTo(expected.remove(oldest++));
                }
                String name = name(random);
                assertThat(log.find(name).boxed().toList())
                        .isEqualTo(expected.entrySet().stream()
                                .filter(entry -> entry.getValue().equals(name))
                                .map(Map.Entry::getKey)
                                .toList());
                assertThat(log.capacity()).isLessThanOrEqualTo(Math.max(8, 4 * expected.size()));
            }
        });
    }

    /** "Aa" and "BB" have the same hash code. */
    private static String name(SplittableRandom random) {
        return (random.nextBoolean() ? "Aa" : "BB") + random.nextInt(10);
    }
}
