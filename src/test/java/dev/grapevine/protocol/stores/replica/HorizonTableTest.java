package dev.grapevine.protocol.stores.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Mutations;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HorizonTableTest {

    private static final Origin ONE = new Origin(new MemberId(0, 1), 1);
    private static final Origin TWO = new Origin(new MemberId(0, 2), 1);

    private final DotMap store = new DotMap();
    private final HorizonTable table = new HorizonTable();
    private long counter;

    private static HybridTimestamp at(long millis) {
        return new HybridTimestamp(millis, 0);
    }

    private void putConcurrently(Origin writer, Horizon horizon) {
        Dot dot = new Dot(ONE, ++counter);
        store.apply(Horizon.key(writer), dot, new Sibling(dot, at(0), horizon.toBytes()), List.of());
        assertThat(table.update(store.entries())).containsExactly(writer);
    }

    @Test
    void aHorizonCoversOnlyItsWritersEarlierWritesOutsideTheExceptions() {
        putConcurrently(ONE, new Horizon(at(10), false, Map.of(Horizon.hash("open"), 1L)));

        assertThat(table.covers("flag", ONE, at(10))).isTrue();
        assertThat(table.covers("flag", ONE, new HybridTimestamp(10, 1))).isFalse();
        assertThat(table.covers("flag", TWO, at(10))).isFalse();
        assertThat(table.covers("open", ONE, at(10))).isFalse();
        assertThat(table.covers(HorizonTable.STORE, ONE, at(10))).isFalse();
    }

    @Test
    void concurrentHorizonsKeepTheCommonExceptionsOfTheLatest() {
        putConcurrently(ONE, new Horizon(at(10), true, Map.of(1L, 7L, 2L, 7L)));
        putConcurrently(ONE, new Horizon(at(9), false, Map.of()));
        putConcurrently(ONE, new Horizon(at(10), true, Map.of(2L, 7L, 3L, 7L)));

        assertThat(table.of(ONE)).isEqualTo(new Horizon(at(10), true, Map.of(2L, 7L)));
    }

    @Test
    void theOldestHorizonsAreBeyondTheCapacity() {
        putConcurrently(ONE, new Horizon(at(10), true, Map.of(1L, 7L)));
        putConcurrently(TWO, new Horizon(at(9), true, Map.of()));

        assertThat(table.beyond(144)).isEmpty();
        assertThat(table.beyond(143)).containsExactly(TWO);
        assertThat(table.beyond(79)).containsExactly(TWO, ONE);
    }

    @Test
    void theStoredEncodingIsStable() {
        Horizon horizon = new Horizon(new HybridTimestamp(10, 2), true, Map.of(Horizon.hash("flag"), 7L));

        assertThat(HexFormat.of().formatHex(horizon.toBytes().toArray()))
                .isEqualTo("0101" + "000000000000000a00000002" + "b4a0ed100ac3eff4" + "0000000000000007");
    }

    @Test
    void mutatedHorizonsAreReadOrIgnored() {
        Mutations.of(Horizon::writer).verify(Horizon.key(new Origin(new MemberId(1, 2), 3)));
        Mutations.of(Horizon::read).verify(new Horizon(new HybridTimestamp(1, 2), true, Map.of(3L, 4L)).toBytes());
    }
}
