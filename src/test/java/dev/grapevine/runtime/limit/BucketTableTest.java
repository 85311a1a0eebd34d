package dev.grapevine.runtime.limit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BucketTableTest {

    private static final int BUCKETS = 10_000;
    private static final long LONG = 1_000_000_000;

    private int evictions;
    private final BucketTable table = new BucketTable((long) BUCKETS * BucketTable.OVERHEAD, () -> evictions++);

    private static UUID key(int number) {
        return new UUID(0, number);
    }

    /** Takes the only permit of a bucket that refills in the given time. */
    private boolean acquire(int key, long refill, long now) {
        Bytes command = Bytes.wrap(
                ByteBuffer.allocate(16).putLong(refill).putLong(refill).array());
        byte[] reply = table.apply("store", TokenBucketLimiter::apply, new Item(key(key), 0, false, command), now);
        return ByteBuffer.wrap(reply).getLong() == 1;
    }

    @Test
    void aFloodOfKeysStaysWithinTheLimitAndDoesNotFreeARefusedClient() {
        acquire(0, LONG, 0);
        acquire(0, LONG, 0);

        for (int key = 1; key < 20 * BUCKETS; key++) {
            acquire(key, LONG, 0);
        }

        assertThat(table.bytes()).isEqualTo((long) BUCKETS * BucketTable.OVERHEAD);
        assertThat(evictions).isEqualTo(19 * BUCKETS);
        assertThat(acquire(0, LONG, 0)).isFalse();
    }

    @Test
    void refusedBucketsLeaveRoomForNewOnes() {
        for (int key = 0; key < 2 * BUCKETS; key++) {
            acquire(key, LONG, 0);
            acquire(key, LONG, 0);
        }

        for (int key = -1; key > -BUCKETS / 6; key--) {
            acquire(key, LONG, 0);
        }

        assertThat(acquire(-1, LONG, 0)).isFalse();
    }

    @Test
    void expiredBucketsDoNotPushOutAnOlderOneThatIsInUse() {
        acquire(0, LONG, 0);

        for (int key = 1; key < 20 * BUCKETS; key++) {
            acquire(key, 10, key);
        }

        assertThat(evictions).isZero();
        assertThat(acquire(0, LONG, 20 * BUCKETS)).isFalse();
    }

    @Test
    void aMergeKeepsTheBucketWithFewerPermits() {
        acquire(1, 100, 0);
        acquire(2, 100, 0);

        table.merge("store", new Item(key(1), 50, false, Bytes.EMPTY), 0);
        table.merge("store", new Item(key(2), 150, true, Bytes.EMPTY), 0);

        assertThat(table.take("other store", key -> true, 10)).isEmpty();
        assertThat(table.take("store", key -> true, 10))
                .isEqualTo(List.of(new Item(key(2), 140, true, Bytes.EMPTY), new Item(key(1), 90, false, Bytes.EMPTY)));
        assertThat(table.bytes()).isZero();
    }
}
