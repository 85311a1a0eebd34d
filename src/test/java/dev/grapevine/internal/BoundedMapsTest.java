package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BoundedMapsTest {

    private final Map<String, Integer> map = new LinkedHashMap<>();

    @Test
    void putEvictsTheFirstInsertedKeyEvenIfItWasUpdated() {
        BoundedMaps.put(map, "a", 1, 2);
        BoundedMaps.put(map, "b", 2, 2);
        BoundedMaps.put(map, "a", 3, 2);
        assertThat(map).containsExactly(entry("a", 3), entry("b", 2));

        BoundedMaps.put(map, "c", 4, 2);
        assertThat(map).containsExactly(entry("b", 2), entry("c", 4));
    }

    @Test
    void putLastEvictsTheLeastRecentlyWrittenKey() {
        BoundedMaps.putLast(map, "a", 1, 2);
        BoundedMaps.putLast(map, "b", 2, 2);
        BoundedMaps.putLast(map, "a", 3, 2);
        BoundedMaps.putLast(map, "c", 4, 2);

        assertThat(map).containsExactly(entry("a", 3), entry("c", 4));
    }

    @Test
    void evictsAtMostOneElementPerCall() {
        Set<String> set = new LinkedHashSet<>(List.of("a", "b", "c"));

        BoundedMaps.evictEldest(set, 1);

        assertThat(set).containsExactly("b", "c");
    }
}
