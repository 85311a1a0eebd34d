package dev.grapevine.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.CounterLayout;
import dev.grapevine.crdt.CounterPart;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.MapOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A counter is the sum of the additions that no reset has seen, however its floors are divided among siblings. */
@Tag("ci")
class CounterModelTest {

    private final Random ids = new Random(1);

    private final class Member {
        final TypeReplica replica;
        final CounterView counter;
        final List<TypeReplica.Operation> received = new ArrayList<>();
        final BitSet seen = new BitSet();
        final BitSet subtracted = new BitSet();
        long start = ids.nextLong();

        Member(int number, int floorsPerEntry) {
            replica = new TypeReplica(number);
            replica.maxEntryBytes = 2 + floorsPerEntry * CounterLayout.PART_BYTES;
            counter = new CounterView(
                    replica.open(StoreType.COUNTER, Codecs.bytes(), Codecs.bytes(), MapOptions.defaults()),
                    () -> new Origin(new MemberId(0, number), 1 + (start >>> 2)),
                    new AtomicLong());
        }

        void restartAndAdd(long amount) {
            start = ids.nextLong();
            counter.add(amount).block();
        }

        List<Sibling> floors() {
            Siblings held = replica.map.get(CounterLayout.FLOORS);
            return held == null ? List.of() : held.all();
        }

        void syncFrom(Member other, Random random) {
            List<TypeReplica.Operation> missing = new ArrayList<>(other.received);
            missing.addAll(other.replica.made);
            missing.removeIf(operation -> replica.map.context().contains(operation.dot()));
            received.addAll(missing);
            Collections.shuffle(missing, random);
            while (missing.removeIf(replica::receive)) {
                assertThat(counter.value()).isEqualTo(fullScan(replica.map.entries()));
            }
            seen.or(other.seen);
            subtracted.or(other.subtracted);
        }
    }

    private static Map<Long, CounterPart> decode(SortedTree<Siblings> entries, boolean parts, boolean floors) {
        Map<Long, CounterPart> all = new TreeMap<>();
        entries.iterator(null).forEachRemaining(entry -> {
            if (entry.getKey().length() == 0 ? floors : parts) {
                for (Sibling sibling : entry.getValue().all()) {
                    for (ByteBuffer in = sibling.value().asByteBuffer().position(2); in.hasRemaining(); ) {
                        CounterPart part = new CounterPart(in.getLong(), in.getLong(), in.getLong());
                        all.merge(part.id(), part, (a, b) -> a.up() + a.down() > b.up() + b.down() ? a : b);
                    }
                }
            }
        });
        return all;
    }

    /** The value that 0.4.0 reads. */
    private static long fullScan(SortedTree<Siblings> entries) {
        Map<Long, CounterPart> floors = decode(entries, false, true);
        long sum = 0;
        for (CounterPart part : decode(entries, true, false).values()) {
            CounterPart floor = floors.getOrDefault(part.id(), new CounterPart(0, 0, 0));
            sum += Math.max(0, part.up() - floor.up()) - Math.max(0, part.down() - floor.down());
        }
        return sum;
    }

    @Test
    @Tag("full")
    void randomHistoriesMatchTheModelAndTheValueThatOlderMembersRead() {
        for (int seed = 1; seed <= TestScale.seeds(300); seed++) {
            Random random = new Random(seed);
            int capacity = 1 + random.nextInt(12);
            List<Member> members = List.of(new Member(1, capacity), new Member(2, capacity), new Member(3, capacity));
            List<Integer> amounts = new ArrayList<>();
            for (int step = 0; step < 300; step++) {
                Member member = members.get(random.nextInt(3));
                member.replica.ahead = random.nextInt(1000);
                member.replica.wallMillis = random.nextInt(20_000);
                int action = random.nextInt(40);
                if (action < 20) {
                    int amount = random.nextInt(2000) - 1000;
                    member.start = action < 8 ? random.nextLong() : member.start;
                    member.counter.add(amount).block();
                    member.seen.set(amounts.size());
                    amounts.add(amount);
                } else if (action < 27) {
                    member.counter.reset().block();
                    member.subtracted.or(member.seen);
                } else if (action == 27 && seed % 2 == 0) { // the reset of 0.4.0
                    member.replica.put(
                            CounterLayout.FLOORS,
                            CounterLayout.encode(decode(member.replica.map.entries(), true, true)
                                    .values()));
                    member.subtracted.or(member.seen);
                } else if (action < 30 && member.replica.view.counter().isReset()) { // the sweep of an own part
                    member.replica.made.stream()
                            .map(TypeReplica.Operation::key)
                            .filter(key -> key.length() > 0)
                            .reduce((earlier, later) -> later)
                            .ifPresent(key -> member.replica.put(key, null));
                } else {
                    member.syncFrom(members.get(random.nextInt(3)), random);
                }

                assertThat(member.counter.value())
                        .as("seed %d, step %d", seed, step)
                        .isEqualTo(fullScan(member.replica.map.entries()))
                        .isEqualTo(member.seen.stream()
                                .filter(i -> !member.subtracted.get(i))
                                .mapToLong(amounts::get)
                                .sum());
            }
        }
    }

    @Test
    void aResetThatArrivesInPartNeverUndoesAnEarlierOne() {
        Random random = new Random(1);
        Member writer = new Member(1, 8);
        Member reader = new Member(2, 8);
        for (int round = 0; round < 50; round++) {
            writer.counter.add(1).block();
            random.ints(random.nextInt(20), 1, 100).forEach(writer::restartAndAdd);
            reader.syncFrom(writer, random);
            int first = writer.replica.made.size();
            writer.counter.reset().block();
            for (int i = writer.replica.made.size() - 1; i >= first; i--) {
                long before = reader.counter.value();
                reader.replica.receive(writer.replica.made.get(i));
                assertThat(reader.counter.value()).isLessThan(before);
            }
            assertThat(reader.counter.value()).isZero();
        }
    }

    @Test
    @Tag("full")
    void concurrentPeriodicResetsWriteLittleAndKeepFewSiblings() {
        List<Member> members = List.of(new Member(1, 200), new Member(2, 200), new Member(3, 200));
        int starts = 1000;
        for (int start = 0; start < starts; start++) {
            members.get(start % 3).restartAndAdd(1);
            members.forEach(member -> member.counter.add(1).block());
            exchangeLatest(members);
            members.forEach(member -> member.counter.reset().block());
            exchangeLatest(members);
            assertThat(members.get(0).counter.value()).isZero();
            assertThat(members.get(0).floors().size()).isLessThan(3 * (8 + start / 100));
        }

        assertThat(members.get(0).replica.made.stream()
                        .mapToInt(made -> made.written() == null
                                ? 0
                                : made.written().value().length())
                        .sum())
                .isLessThan(starts * 20 * CounterLayout.PART_BYTES);
    }

    private static void exchangeLatest(List<Member> members) {
        for (Member from : members) {
            List<TypeReplica.Operation> made = from.replica.made;
            members.forEach(to ->
                    made.subList(Math.max(0, made.size() - 2), made.size()).forEach(to.replica::receive));
        }
    }

    @Test
    void aResetDropsTheFloorsOfRemovedParts() {
        Member member = new Member(1, 8);
        ids.ints(100, 1, 100).forEach(member::restartAndAdd);
        List<Bytes> keys =
                member.replica.made.stream().map(TypeReplica.Operation::key).toList();
        member.counter.reset().block();
        keys.forEach(key -> member.replica.put(key, null));
        member.replica.wallMillis = 60_000;

        member.counter.add(1).then(member.counter.reset()).block();

        assertThat(decode(member.replica.map.entries(), false, true)).hasSize(1);
    }

    @Test
    void anInvalidEntryIsReportedUntilItIsRemoved() {
        for (Bytes key : List.of(CounterLayout.FLOORS, CounterLayout.key(-1))) {
            Member member = new Member(1, 8);
            member.counter.add(5).block();
            member.replica.put(key, Bytes.utf8("other"));
            assertThat(member.counter.value()).isEqualTo(5);
            member.replica.put(key, null);
            assertThat(member.counter.value()).isEqualTo(5);
            assertThat(member.replica.rejected).containsExactly(RejectReason.UNDECODABLE);
        }
    }
}
