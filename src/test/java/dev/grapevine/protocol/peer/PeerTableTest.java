package dev.grapevine.protocol.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class PeerTableTest {

    private static final Member ANN = member(1);
    private static final Member BEN = member(2);

    private final PeerTable table = new FakeCluster().table;

    private static Member member(int number) {
        return new Member(
                new Origin(new MemberId(0, number), 1), "m" + number, new Address("127.0.0.1", number), "", Map.of());
    }

    @Test
    void aPeerIsReachableUntilItsLastPathCloses() {
        table.link(ANN);
        table.openRoute(ANN);
        table.setHealth(ANN.origin(), LinkState.RELAYED);

        table.unlink(ANN.origin());
        assertThat(table.linked()).isEmpty();
        assertThat(table.reachable()).containsExactly(ANN.origin());
        assertThat(table.health(ANN.origin())).isEqualTo(LinkState.RELAYED);

        table.closeRoute(ANN.origin());
        assertThat(table.reachable()).isEmpty();
        assertThat(table.health(ANN.origin())).isEqualTo(LinkState.STALLED);
    }

    @Test
    void aLinkReplacesARoute() {
        table.openRoute(ANN);
        table.link(ANN);
        assertThat(table.isRelayed(ANN.origin())).isFalse();

        table.unlink(ANN.origin());
        assertThat(table.isReachable(ANN.origin())).isFalse();
    }

    @Test
    void aClosingLinkIsUnusableUntilItIsReplaced() {
        table.link(ANN);
        table.markClosing(ANN.origin());
        assertThat(table.isLinked(ANN.origin())).isTrue();
        assertThat(table.isUsable(ANN.origin())).isFalse();
        assertThat(table.usable()).isEmpty();

        table.link(ANN);
        assertThat(table.usable()).containsExactly(ANN);
    }

    @Test
    void aChangeOfAnUnknownPeerAddsNoRow() {
        table.setHealth(ANN.origin(), LinkState.HEALTHY);
        table.markClosing(ANN.origin());
        table.unlink(ANN.origin());

        assertThat(table.isReachable(ANN.origin())).isFalse();
    }

    @Test
    void theListsAreLiveSortedAndReadOnly() {
        List<List<Origin>> views = List.of(table.linked(), table.reachable());
        table.link(BEN);
        table.link(ANN);
        table.link(BEN);

        for (List<Origin> view : views) {
            assertThat(view).containsExactly(ANN.origin(), BEN.origin());
            assertThatThrownBy(view::clear).isInstanceOf(UnsupportedOperationException.class);
        }
    }
}
