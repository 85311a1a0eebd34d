package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StateOffer;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.step.Effect;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogTrimmingTest {

    /** A hundred of these exceed the size up to which logs are kept. */
    private static final String VALUE = "v".repeat(2_000);

    private static CoreNetwork linked(int members) {
        CoreNetwork network = new CoreNetwork(members, AntiEntropySettings.defaults(), new SplittableRandom(1));
        network.linkAll();
        network.run(100);
        return network;
    }

    private static void write(CoreNetwork network, int at, int count) {
        IntStream.range(0, count).forEach(i -> network.write(at, "key-" + i, VALUE));
    }

    /** Returns whether a member would offer its state, rather than its log, to a peer that has nothing. */
    private static boolean isTrimmed(CoreNetwork network, int at, String store) {
        List<Effect> answer = new ArrayList<>();
        StoreDigest request = new StoreDigest(store, CausalContext.EMPTY, true, 0L);
        network.step(at, (core, now, out) -> core.receive(Fixture.member(99), request, now, answer::add));
        return !Fixture.sent(answer, StateOffer.class).isEmpty();
    }

    private static List<Boolean> trimmed(CoreNetwork network) {
        return IntStream.range(0, network.size())
                .mapToObj(at -> isTrimmed(network, at, CoreNetwork.STORE))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 8, 20})
    void everyLogIsTrimmedSoonAfterAllPeersHaveItsOperationsAndNoneIsSentTwice(int members) {
        CoreNetwork network = linked(members);
        write(network, 0, 100);
        network.run(4_000);

        assertThat(trimmed(network)).containsOnly(true);
        assertThat(network.areEqual()).isTrue();
        assertThat(network.operationsSent).isEqualTo(100L * (members - 1));
        assertThat(network.transfers).isZero();
    }

    @Test
    void logsAreTrimmedWhileWritesNeverPause() {
        CoreNetwork network = linked(5);
        for (int i = 0; i < 1_000; i++) {
            network.write(i % 5, "key-" + i, VALUE);
            network.run(20);
        }
        assertThat(trimmed(network)).containsOnly(true);
        assertThat(network.transfers).isZero();
    }

    @Test
    void aLinkedPeerThatMissedOperationsReceivesThemFromTheLog() {
        CoreNetwork network = linked(3);
        network.loss = 1;
        write(network, 0, 100);
        network.run(50_000);
        network.loss = 0;
        network.run(20_000);

        assertThat(network.areEqual()).isTrue();
        assertThat(network.transfers).isZero();
        assertThat(trimmed(network)).containsOnly(true);
    }

    @Test
    void aPeerThatReturnsWithinAMinuteReceivesOperationsAndALaterOneTheState() {
        for (int absence : List.of(55_000, 65_000)) {
            CoreNetwork network = linked(3);
            network.cut(0, 2);
            network.cut(1, 2);
            write(network, 0, 100);
            network.run(absence);
            network.linkAll();
            network.run(3_000);

            assertThat(network.content(2)).hasSize(100);
            assertThat(network.transfers).as("transfers after %d ms", absence).isEqualTo(absence < 60_000 ? 0 : 1);
        }
    }

    @Test
    void aSmallLogIsKept() {
        CoreNetwork network = linked(3);
        write(network, 0, 10);
        network.run(120_000);
        assertThat(trimmed(network)).containsOnly(false);
    }

    @Test
    void manySmallLogsAreTrimmedAfterAMinute() {
        CoreNetwork network = linked(3);
        IntStream.range(0, 100).forEach(i -> network.write(0, "store-" + i, "key", VALUE));
        network.run(55_000);
        assertThat(IntStream.range(0, 100)).noneMatch(i -> isTrimmed(network, 1, "store-" + i));
        network.run(10_000);
        assertThat(IntStream.range(0, 100).filter(i -> !isTrimmed(network, 1, "store-" + i)))
                .hasSizeLessThan(64);
    }
}
