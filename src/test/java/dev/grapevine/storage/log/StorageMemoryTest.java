package dev.grapevine.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.step.StoredState;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Values that the node has replaced must not stay on the heap, which a full state leaves no room for. */
class StorageMemoryTest {

    private static final int KEYS = 2000;

    @Test
    void aSnapshotInProgressReleasesTheValuesThatItHasWritten() {
        List<WeakReference<byte[]>> values = new ArrayList<>();
        SnapshotWriter snapshot = new Start(new MemoryDisk()).directory.rotate(List.of(state(values)));

        while (snapshot.length() < KEYS * 10_000L / 2) {
            snapshot.writeSlice();
        }

        assertThat(reachable(values)).isBetween(KEYS * 45L / 100, KEYS * 55L / 100);
        while (!snapshot.writeSlice()) {}
    }

    @Test
    void aReplayReleasesTheValuesThatTheLogReplaces() {
        List<WeakReference<byte[]>> values = new ArrayList<>();
        Replay replay = replayOf(state(values));

        for (int i = 1; i <= KEYS; i++) {
            replay.apply(
                    "map",
                    new Operation(dot(KEYS + i), new HybridTimestamp(2, 0), key(i), Bytes.EMPTY, List.of(dot(i))));
        }

        assertThat(reachable(values)).isLessThan(KEYS / 2);
        assertThat(replay.result().get(0).state().entries().size()).isEqualTo(KEYS);
        assertThat(replay.skipped()).isZero();
    }

    private static Replay replayOf(StoredState stored) {
        Replay replay = new Replay();
        replay.begin(stored.store(), true);
        stored.state()
                .entries()
                .iterator(null)
                .forEachRemaining(entry -> replay.entry(entry.getKey(), entry.getValue()));
        replay.commit(stored.state().entries().sum(), 0, stored.state().context());
        return replay;
    }

    private static StoredState state(List<WeakReference<byte[]>> values) {
        DotMap map = new DotMap();
        for (int i = 1; i <= KEYS; i++) {
            byte[] value = new byte[10_000];
            values.add(new WeakReference<>(value));
            map.apply(key(i), dot(i), new Sibling(dot(i), new HybridTimestamp(1, 0), Bytes.wrap(value)), List.of());
        }
        return new StoredState("map", map.snapshot(), 0);
    }

    private static Bytes key(int number) {
        return Bytes.utf8("k" + number);
    }

    private static Dot dot(int counter) {
        return new Dot(Start.SELF, counter);
    }

    private static long reachable(List<WeakReference<byte[]>> values) {
        ManagementFactory.getMemoryMXBean().gc();
        return values.stream().filter(value -> !value.refersTo(null)).count();
    }
}
