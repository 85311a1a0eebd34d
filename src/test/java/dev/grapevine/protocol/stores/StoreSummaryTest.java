package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.stores.Fixture.PEER;
import static dev.grapevine.protocol.stores.Fixture.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreDigest;
import dev.grapevine.protocol.frame.AntiEntropyFrame.StoreSummary;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.ProtocolEvent;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class StoreSummaryTest {

    private static Fixture withActiveWriters(int count) {
        Fixture node = new Fixture(AntiEntropySettings.defaults());
        node.linkUp(PEER);
        for (int i = 0; i < count; i++) {
            Origin writer = Fixture.member(10 + i);
            node.core.stores.memberChanged(writer, MemberStatus.ALIVE, node.now);
            node.receive(PEER, Fixture.put(writer, 1, 0, "k" + i, "v"));
        }
        return node;
    }

    private static List<Effect> round(Fixture node) {
        node.pass(Duration.ofSeconds(20));
        return node.tick();
    }

    @ParameterizedTest
    @CsvSource({"32, 1, 0", "33, 0, 1"})
    void aRoundSendsAHashInsteadOfADigestAbove32ActiveWriters(int writers, int digests, int summaries) {
        List<Effect> round = round(withActiveWriters(writers));

        assertThat(sent(round, StoreDigest.class)).hasSize(digests);
        assertThat(sent(round, StoreSummary.class)).hasSize(summaries);
    }

    @Test
    void onlyAReplicaThatDiffersAnswersAHashWithItsDigest() {
        StoreSummary summary =
                sent(round(withActiveWriters(40)), StoreSummary.class).get(0);

        assertThat(withActiveWriters(40).receive(PEER, summary))
                .containsExactly(new Effect.Noted(ProtocolEvent.SYNC_EQUAL, 1));
        assertThat(sent(withActiveWriters(39).receive(PEER, summary), StoreDigest.class))
                .hasSize(1);
    }
}
