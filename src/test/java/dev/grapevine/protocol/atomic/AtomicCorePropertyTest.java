package dev.grapevine.protocol.atomic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.history.LinearizabilityChecker;
import dev.grapevine.history.RegisterCall;
import dev.grapevine.protocol.atomic.AtomicEffect.Reason;
import dev.grapevine.protocol.atomic.ModelCluster.Member;
import dev.grapevine.simulation.Seeds;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
@Tag("ci")
class AtomicCorePropertyTest {

    private static final Bytes KEY = Bytes.utf8("key");

    /** One history of reads and of calls that swap the value for a unique one or remove it. */
    private static final class Run {
        private record Started(
                Member member,
                long at,
                boolean writes,
                @Nullable Bytes value) {}

        final List<RegisterCall<Bytes>> history = new ArrayList<>();
        final Map<AtomicCall, Started> open = new LinkedHashMap<>();
        final Random random;
        final ModelCluster cluster;
        long time;

        Run(int size, long seed) {
            random = new Random(seed);
            cluster = new ModelCluster(size, random, this::record);
            int[] pausedUntil = new int[size];
            for (; time < 4_000; time++) {
                int index = random.nextInt(size);
                Member member = cluster.members.get(index);
                if (time >= pausedUntil[index]) {
                    act(member);
                    pausedUntil[index] = random.nextInt(25) == 0 ? (int) time + random.nextInt(600) : 0;
                } else if (random.nextInt(4) == 0) {
                    cluster.deliverOne(member);
                }
            }
            List.copyOf(open.keySet()).forEach(call -> record(new AtomicEffect.Failed(call, Reason.STOPPED, true)));
        }

        void act(Member member) {
            member.nanos += 500_000;
            List<AtomicCall> own = open.keySet().stream()
                    .filter(call ->
                            Objects.requireNonNull(open.get(call)).member.equals(member))
                    .toList();
            int choice = random.nextInt(200);
            if (choice == 0 && !own.isEmpty()) {
                member.core.fail(own.get(0), Reason.CANCELLED);
            } else if (choice < 30) {
                cluster.deliverOne(member);
            } else if (choice < (own.isEmpty() ? 60 : 33) && own.size() < 2) {
                submit(member);
            } else if (choice < 130 && !member.pending.isEmpty()) {
                member.pending.remove().run();
            } else {
                member.step();
            }
        }

        void submit(Member member) {
            boolean writes = random.nextInt(5) < 3;
            Bytes value = random.nextBoolean() ? null : Bytes.utf8("v" + time);
            AtomicCall call = new AtomicCall(
                    KEY,
                    (current, now) -> writes ? new AtomicValue(value, AtomicValue.NEVER) : null,
                    writes && random.nextBoolean());
            open.put(call, new Started(member, time, writes, value));
            member.submit(call);
        }

        void record(AtomicEffect effect) {
            if (effect instanceof AtomicEffect.Completed done && open.containsKey(done.call())) {
                Started call = Objects.requireNonNull(open.remove(done.call()));
                Bytes found = done.result().found().bytes();
                history.add(
                        call.writes
                                ? RegisterCall.swap(call.at, time, found, call.value)
                                : RegisterCall.read(call.at, time, found));
            } else if (effect instanceof AtomicEffect.Failed failed && open.containsKey(failed.call())) {
                Started call = Objects.requireNonNull(open.remove(failed.call()));
                if (call.writes && failed.mayHaveTakenEffect()) {
                    history.add(RegisterCall.write(call.at, RegisterCall.UNKNOWN, call.value));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void aKeyIsLinearizableUnderAnyOrderOfDeliveriesPausesAndPurges(int members) {
        Seeds.run("AtomicCorePropertyTest", 1, 1_000, seed -> {
            List<RegisterCall<Bytes>> history = new Run(members, seed).history;

            assertThat(history).anyMatch(call -> call.end() != RegisterCall.UNKNOWN);
            assertThat(LinearizabilityChecker.findViolation(null, history)).isEmpty();
        });
    }
}
