package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.replicated.ReplicatedCounter;
import dev.grapevine.storage.SyncPolicy;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** A counter to which thousands of past starts have added is as exact and as cheap to use as a new one. */
@Tag("ci")
class OldCounterTest extends StateScenario {

    private record Cost(long sent, long allocated) {}

    private ReplicatedCounter counter(int member) {
        return cluster.node(member).counter("c");
    }

    /** Writes the parts of past starts, which added 1 each, directly to the counter's store. */
    private void startWithParts(int parts) {
        cluster = SimulatedCluster.builder()
                .members(3)
                .seed(1)
                .encoding(true)
                .storage(SyncPolicy.ALWAYS)
                .start();
        cluster.awaitMembership(Duration.ofSeconds(20));
        await(cluster.node(0)
                .map(TypedValue.store("c"), Codecs.bytes(), Codecs.bytes())
                .putAll(Flux.fromStream(new Random(1).longs(parts).mapToObj(OldCounterTest::part))));
        roll(0);
    }

    private static Map.Entry<Bytes, Bytes> part(long id) {
        Bytes part = Bytes.wrap(ByteBuffer.allocate(24).putLong(id).putLong(1).array());
        return Map.entry(
                part.slice(0, 8), new TypedValue(TypedValue.COUNTER, false, TypedValue.FOR_EVER, part).toBytes());
    }

    @Test
    @Tag("full")
    void resetsThatExceedAnEntrySurviveAPartitionARestartAndAJoin() {
        resetOnBothSidesOfAPartition(12_000);
    }

    @Test
    @Tag("full")
    void aCounterOfFiftyThousandPartsCanBeReset() {
        resetOnBothSidesOfAPartition(50_000);
    }

    private void resetOnBothSidesOfAPartition(int parts) {
        startWithParts(parts);
        assertThat(atAll(member -> counter(member).value())).containsOnly((long) parts);
        cluster.partition(Set.of(2), Set.of(0, 1));
        await(counter(0).reset().then(counter(0).add(3)));
        await(counter(2).reset().then(counter(2).add(4)));
        pass(120);
        cluster.heal();
        pass(90);
        assertThat(atAll(member -> counter(member).value())).containsOnly(7L);

        List.of(0, 1, 2).forEach(cluster::crash);
        cluster.restart(0);
        cluster.restart(1);
        cluster.replace(2);
        pass(30);
        assertThat(atAll(member -> counter(member).value())).containsOnly(7L);
    }

    @Test
    void aResetFreesThePartsOfStoppedMembersWhileTheCounterIsInUse() {
        startWithParts(0);
        for (int restart = 0; restart < 12; restart++) {
            await(counter(restart % 3).add(5));
            roll(restart % 3);
        }
        assertThat(atAll(member -> counter(member).value())).containsOnly(60L);
        cluster.crash(2); // its directory keeps the parts
        await(counter(0).reset());
        for (int second = 0; second < 30; second++) {
            await(counter(1).add(1));
            pass(1);
        }
        cluster.restart(2);
        pass(10);

        assertThat(atAll(member -> counter(member).value())).containsOnly(30L);
        assertThat(atAll(
                        member -> (int) cluster.node(member).storeStats().get(0).entries()))
                .as("the floors and one part")
                .containsOnly(2);
    }

    @Test
    void additionsThatAResetHasMissedSurviveTheStopOfTheirWriter() {
        startWithParts(0);
        await(counter(2).add(100));
        pass(1);
        await(counter(0).reset());
        await(counter(2).add(1));
        roll(2);
        pass(60);

        assertThat(atAll(member -> counter(member).value())).containsOnly(1L);
    }

    @Test
    void aStopDoesNotUndoALaterDropOfTheCounter() {
        startWithParts(0);
        await(counter(2).add(100));
        for (int member = 0; member < 3; member++) {
            pass(5);
            cluster.stop(member);
        }
        pass(30);
        cluster.restart(0);
        cluster.restart(1);
        pass(30);
        await(cluster.node(0).dropStore("c"));
        cluster.restart(2);
        pass(40);

        assertThat(atAll(member -> counter(member).value())).containsOnly(0L);
        assertThat(atAll(member -> cluster.node(member).storeStats().size())).containsOnly(0);
    }

    @Test
    void otherMembersSeeAResetThatFitsAnEntryInOneStep() {
        startWithParts(10_000);
        List<Long> seen = new ArrayList<>();
        counter(1).changes().subscribe(seen::add);
        pass(1);

        await(counter(0).reset());
        pass(1);

        assertThat(seen).containsExactly(10_000L, 0L);
    }

    @Test
    void theCostOfCallsAndSweepsDoesNotGrowWithPastStarts() {
        Cost young = costOfUse(1);
        Cost old = costOfUse(5000);

        assertThat(old.sent).isLessThan(young.sent * 3 / 2);
        assertThat(old.allocated).isLessThan(young.allocated * 3 / 2);
    }

    private Cost costOfUse(int parts) {
        startWithParts(parts);
        counter(1).changes().subscribe();
        await(counter(0).reset());
        pass(30);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Cost before = new Cost(cluster.bytesSent(0, 1), threads.getCurrentThreadAllocatedBytes());
        for (int round = 0; round < 5; round++) {
            for (int i = 1; i <= 10; i++) {
                await(counter(0).add(1));
                assertThat(counter(0).value()).isEqualTo(i);
            }
            await(counter(0).reset());
            pass(30);
        }
        return new Cost(
                cluster.bytesSent(0, 1) - before.sent, threads.getCurrentThreadAllocatedBytes() - before.allocated);
    }
}
