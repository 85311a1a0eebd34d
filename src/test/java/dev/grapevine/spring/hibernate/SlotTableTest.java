package dev.grapevine.spring.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.hibernate.SlotTable.Locks;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class SlotTableTest {

    private static final Origin PEER = new Origin(new MemberId(0, 1), 1);
    private static final int SLOT = SlotTable.slot(7, 1L);

    private final SlotTable table = new SlotTable(Duration.ofNanos(1_000), 0);

    private CacheEntry load(long now) {
        return new CacheEntry(
                "value", SlotTable.slot(7, null), SLOT, new CacheEntry.Outcome(), false, table.timestamp(now));
    }

    @Test
    void aLoadDuringALockIsNeverCurrent() {
        table.update(PEER, new Locks(1, List.of(SLOT)), 10);
        CacheEntry entry = load(20);
        assertThat(table.isCurrent(entry, 20)).isFalse();

        table.update(PEER, new Locks(2, List.of()), 30);

        assertThat(table.isCurrent(entry, 30)).isFalse();
        assertThat(table.isCurrent(load(40), 40)).isTrue();
    }

    @Test
    void aLockThatArrivesAfterItsReleaseIsIgnored() {
        table.update(PEER, new Locks(2, List.of()), 10);
        table.update(PEER, new Locks(1, List.of(SLOT)), 20);

        assertThat(table.isCurrent(load(30), 30)).isTrue();
    }

    @Test
    void aSlotStaysLockedUntilItsLastHolderReleasesIt() {
        SlotTable.Lock own = table.lock(List.of(SLOT), 10);
        table.update(PEER, new Locks(1, List.of(SLOT)), 20);

        table.unlock(own);
        assertThat(table.isCurrent(load(30), 30)).isFalse();
        table.remove(PEER, 40);
        assertThat(table.isCurrent(load(50), 50)).isTrue();
    }

    @Test
    void aLoadWithinTheReplicaLagExpiresWithIt() {
        table.stamp(List.of(SLOT), List.of(), 100);
        CacheEntry early = load(900);

        assertThat(table.isCurrent(early, 1_099)).isTrue();
        assertThat(table.isCurrent(early, 1_100)).isFalse();
        assertThat(table.isCurrent(load(1_101), 9_000)).isTrue();
    }

    @Test
    void anAbandonedLockExpires() {
        SlotTable.Lock lock = table.lock(List.of(SLOT), 0);

        assertThat(table.ownLocks(SlotTable.LOCK_NANOS - 1)).isEqualTo(new Locks(1, List.of(SLOT)));
        assertThat(table.ownLocks(SlotTable.LOCK_NANOS)).isEqualTo(new Locks(2, List.of()));
        assertThat(table.unlock(lock)).isFalse();
    }

    @Test
    void tooManyLocksLockEverything() {
        SlotTable writer = new SlotTable(Duration.ZERO, 0);
        writer.lock(IntStream.rangeClosed(0, SlotTable.MAX_LOCKED).boxed().toList(), 0);
        CacheEntry entry = load(0);

        table.update(PEER, writer.ownLocks(0), 10);

        assertThat(writer.ownLocks(0).slots()).hasSize(1);
        assertThat(table.isCurrent(entry, 10)).isFalse();
        table.remove(PEER, 20);
        assertThat(table.isCurrent(entry, 20)).isFalse();
    }

    @Test
    void locksKeepTheirWireFormat() {
        LeaseMessage message = new LeaseMessage(2, new Locks(3, List.of(4)), List.of(-5), "m", List.of());
        String hex =
                "01" + "0000000000000002" + "0000000000000003" + "0000000100000004" + "00000001fffffffb" + "000000016d";

        assertThat(HexFormat.of().formatHex(LeaseMessage.CODEC.encode(message).toArray()))
                .isEqualTo(hex);
        assertThat(LeaseMessage.CODEC.decode(Bytes.wrap(HexFormat.of().parseHex(hex + "ff"))))
                .isEqualTo(message);
    }

    @Test
    void departuresFollowTheFieldsThatEarlierReleasesRead() {
        var departure = new LeaseMessage.Departure(new Origin(new MemberId(6, 7), 8), "n", 9, List.of(-5));
        LeaseMessage message = new LeaseMessage(2, new Locks(3, List.of(4)), List.of(-5), "m", List.of(departure));
        String hex = "01" + "0000000000000002" + "0000000000000003" + "0000000100000004" + "00000001fffffffb"
                + "000000016d" + "00000001" + "0000000000000006" + "0000000000000007" + "0000000000000008"
                + "000000016e" + "0000000000000009" + "00000001fffffffb";

        assertThat(HexFormat.of().formatHex(LeaseMessage.CODEC.encode(message).toArray()))
                .isEqualTo(hex);
        assertThat(LeaseMessage.CODEC.decode(Bytes.wrap(HexFormat.of().parseHex(hex + "ff"))))
                .isEqualTo(message);
    }
}
